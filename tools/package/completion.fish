for program in escd esctl esc-bench
    complete -c $program -a '(bash -c \'eval "$(esctl completion bash)"; _escd_offered "$@"\' bash (commandline -opc))'
end
