#compdef escd esctl esc-bench
_escd() {
  local -a offered
  offered=(${(f)"$(bash -c 'eval "$(esctl completion bash)"; _escd_offered "$@"' bash $words[1,CURRENT-1])"})
  if [[ $words[CURRENT-1] == -* && $PREFIX != -* ]]; then _files; else compadd -a offered || _files; fi
}

# zsh either loads this file from fpath to complete a word, or sources it after compinit.
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then _escd "$@"; else compdef _escd escd esctl esc-bench; fi
