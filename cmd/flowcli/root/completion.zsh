#compdef PROGRAM
# Completion of PROGRAM for zsh. What the network calls its things is text: none of it is evaluated.
_FUNCTION() {
    local program=${(Q)words[1]} line
    local -a answer names shown
    if [[ $program == '~/'* ]]; then program=$HOME/${program#??}; fi
    whence -p -- $program >/dev/null || program=PROGRAM
    answer=("${(@f)$("$program" __suggest wordsOPTIONS "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)}")
    for line in "${(@)answer[2,-1]}"; do
        names+=("${line%%$'\t'*}")
        shown+=("${line/$'\t'/  -- }")
    done
    if [[ $PREFIX == -*=* ]]; then compset -P '*='; fi
    if (( $#names )); then
        compadd -l -d shown -a -- names
    elif [[ $answer[1] == files ]]; then
        _files
    fi
}
if [[ $funcstack[1] == _FUNCTION ]]; then
    _FUNCTION "$@"
else
    compdef _FUNCTION PROGRAM
fi
