# Functions for scripts that run in the machine: they make packages, and a repository that is served on its loopback.
REPO=/srv/repository

# pack NAME VERSION [LINE OF CONTROL]: builds a package of what lies in $REPO/build/NAME.
pack() {
  local tree=$REPO/build/$1
  mkdir -p "$tree/DEBIAN" "$REPO/pool"
  printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: test\n%s' "$1" "$2" "${3:+$3$'\n'}" > "$tree/DEBIAN/control"
  local file=pool/$1_$2.deb
  dpkg-deb -Znone --build "$tree" "$REPO/$file" > /dev/null
  {
    cat "$tree/DEBIAN/control"
    printf 'Filename: %s\nSize: %s\nSHA256: %s\n\n' "$file" "$(stat -c %s "$REPO/$file")" "$(sha256sum < "$REPO/$file" | cut -c1-64)"
  } > "$REPO/pool/$1_$2.entry"
}

# publish SUITE NAME_VERSION...: the suite offers these packages from now on, and no others.
publish() {
  local suite=$1 folder=$REPO/dists/$1 list=main/binary-amd64/Packages
  shift
  mkdir -p "$folder/main/binary-amd64"
  for package in "$@"; do cat "$REPO/pool/$package.entry"; done > "$folder/$list"
  printf 'Suite: %s\nDate: %s\nArchitectures: amd64\nComponents: main\nSHA256:\n %s %s %s\n' "$suite" "$(date -Ru)" \
    "$(sha256sum < "$folder/$list" | cut -c1-64)" "$(stat -c %s "$folder/$list")" $list > "$folder/Release"
}

# sources 'ADDRESS SUITE'...: the machine's only sources.
sources() {
  for source in "$@"; do echo "deb [trusted=yes] http://$source main"; done > /etc/apt/sources.list
}

# The server wants a login below /enterprise, as Proxmox's does of a node without a subscription.
serve() {
  echo '/enterprise:customer:key' > $REPO/httpd.conf
  systemd-run --quiet --collect --unit=repository busybox httpd -f -p 127.0.0.1:8099 -h $REPO -c $REPO/httpd.conf
}

# A version of `app`. It changes its config file, and while /run/app-waits exists, dpkg stays in its script.
pack_app() {
  local tree=$REPO/build/app
  mkdir -p $tree/{DEBIAN,etc}
  echo "version=$1" > $tree/etc/app.conf
  echo /etc/app.conf > $tree/DEBIAN/conffiles
  printf '#!/bin/sh\necho %s >> /var/log/app-installs\nwhile [ -e /run/app-waits ]; do sleep 1; done\n[ ! -e /run/app-fails ]\n' "$1" > $tree/DEBIAN/postinst
  chmod 755 $tree/DEBIAN/postinst
  pack app "$1"
}
