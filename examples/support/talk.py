import sys

from elasticcode import Socket

customer, text = sys.argv[1:]
call = Socket("support.chat").options(key=customer).enqueue()  # starts it, or finds it
print(call.ask("message", text).get())
