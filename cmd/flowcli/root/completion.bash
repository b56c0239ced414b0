# Completion of PROGRAM for bash. What the network calls its things is text: none of it is evaluated.
_FUNCTION_complete() {
    local program=$1 files= line
    if [[ $program == '~/'* ]]; then program=$HOME/${program#??}; fi
    type -P -- "$program" >/dev/null || program=PROGRAM
    COMPREPLY=()
    while IFS= read -r line; do
        if [[ -z $files ]]; then files=$line; else COMPREPLY+=("$line"); fi
    done < <("$program" __suggest bashOPTIONS "$COMP_TYPE" "${COLUMNS:-80}" "${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null)
    if [[ $files == nofiles && $(type -t compopt) == builtin ]]; then compopt +o default; fi
}
complete -o default -F _FUNCTION_complete PROGRAM
