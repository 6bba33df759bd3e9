# Runs inside the proxy, so that no connection begins in the node's own network. Arguments: the seconds that a site may
# take, and those after which no further one is begun. Each line of the input is one job, and gets one line of output:
#   file ID PATH                                       -> ID - - CERTIFICATE
#   http|https ID ADDRESS PORT HOST [UPSTREAM PORT]    -> ID RESULT REACH CERTIFICATE [other-name]
patience=$1 last=$2 at_once=20

# Keeps the beginning of the first certificate, which holds its dates, and stops at the status line: no body is read.
# OpenSSL's error 62 says that the certificate is not for the host.
scan() {
  local line lines=0 part=before
  certificate='' result='' mismatch=''
  while ((lines++ < 500)) && IFS= read -r -n 200 line; do
    case $part:$line in
      before:-----BEGIN\ CERTIFICATE-----*) part=inside ;;
      before:verify\ error:num=62:*) mismatch=' other-name' ;;
      inside:-----END*) part=after ;;
      inside:*) ((${#certificate} > 1600)) || certificate+=${line//[^A-Za-z0-9+\/]/} ;;
      *HTTP/1.[01]\ [1-5][0-9][0-9]*) line=${line#*HTTP/1.? } && result=${line:0:3} && return ;;
      *Connection\ refused*) result=refused ;;
    esac
  done
}

connect() {
  if [ "$1" = http ]; then
    exec timeout "$patience" bash -c 'exec 4<>"/dev/tcp/$0/$1" && cat >&4 && exec head -n 1 <&4' "$2" "$3"
  fi
  local address=$2
  [[ $address != *:* ]] || address=[$address]
  exec timeout "$patience" openssl s_client -connect "$address:$3" -servername "$4" -verify_hostname "$4" -no-CAfile -no-CApath -ign_eof
}

reach() {
  local said
  if said=$(timeout 2 bash -c 'exec 4<>"/dev/tcp/$0/$1"' "$1" "$2" 2>&1); then echo open
  elif [[ $said == *refused* ]]; then echo refused
  else echo unreachable
  fi
}

visit() {
  local request=$'GET / HTTP/1.1\r\nHost: '$5$'\r\nUser-Agent: bascule\r\nConnection: close\r\n\r\n' reached=-
  exec 3< <(connect "$1" "$3" "$4" "$5" < <(printf %s "$request") 2>&1)
  local client=$!
  scan <&3
  exec 3<&-
  if [ -n "$result" ]; then
    kill "$client"
  else
    wait "$client"
    case $? in 124) result=silent ;; 126 | 127) result=unasked ;; *) result=closed ;; esac
  fi
  # nginx asks for a password by itself, also while nothing is behind it.
  [[ -z $6 || ($result == [1-4]?? && $result != 401) ]] || reached=$(reach "$6" "$7")
  echo "$2 $result $reached $certificate$mismatch"
}

running=0
while read -r -a job && ((SECONDS <= last)); do
  if [ "${job[0]}" = file ]; then
    [ -f "${job[2]}" ] || continue
    scan <"${job[2]}"
    echo "${job[1]} - - $certificate"
    continue
  fi
  visit "${job[@]}" </dev/null 2>/dev/null &
  ((++running < at_once)) || { wait -n; ((running--)); }
done
wait
