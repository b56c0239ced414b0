# Completion of PROGRAM for fish. What the network calls its things is text: none of it is evaluated.
function __FUNCTION_complete
    set -l words (commandline -opc)
    set -l begun (commandline -ct)
    set -l program $words[1]
    set -e words[1]
    type -q -- $program; or set program PROGRAM
    # A quote that is still open is closed, to read what stands in it.
    set -l text (string unescape -- $begun; or string unescape -- $begun"'"; or string unescape -- $begun'"')
    set -l answer ($program __suggest wordsOPTIONS $words "$text" 2>/dev/null)
    set -l files $answer[1]
    set -e answer[1]
    set -l value (string match -r -- '^-[^=]*=' $begun)
    for line in $answer
        echo -- "$value$line"
    end
    if test "$files" = files -a (count $answer) -eq 0
        __fish_complete_path $begun
    end
end
complete -c PROGRAM -e
complete -c PROGRAM -f -a '(__FUNCTION_complete)'
