# Bash completion for escd, esctl and esc-bench. It offers the commands and options that --help lists. The zsh and fish
# completions call this script.

_escd_help() {   # PROGRAM [COMMAND...]
  "$@" --help 2>/dev/null | awk '
    /^[^ ]/ { commands = tolower($0) == "subcommands:" }
    /^  -/ { sub("{.*", "", $1); count = split($1, names, ","); for (i = 1; i <= count; ++i) print names[i] }
    /^  [a-z]/ && commands { print $1 }'
}

_escd_offered() {   # PROGRAM [WORD...]: prints the possible next words, one per line
  local word command=("$1") offered
  offered=$(_escd_help "$1")
  # Pass only command names to the program, never other words from the command line.
  for word in "${@:2}"; do
    if [[ $word != -* ]] && grep -qxF -- "$word" <<<"$offered"; then
      command+=("$word")
      offered=$(grep -- ^- <<<"$offered"; _escd_help "${command[@]}")
    fi
  done
  printf '%s\n' "$offered"
}

_escd() {
  # Use the default file name completion for an option's value.
  if [[ $3 == -* && $2 != -* ]]; then return; fi
  mapfile -t COMPREPLY < <(compgen -W "$(_escd_offered "${COMP_WORDS[@]:0:COMP_CWORD}")" -- "$2")
}

complete -o default -F _escd escd esctl esc-bench
