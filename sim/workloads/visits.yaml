# Pages follow shared and private views over WebSockets, and come and go. Meanwhile their actors
# change, move and get new code.
visitors: 2
