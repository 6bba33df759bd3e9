import { machine } from './machine.ts';

const asContainer = 'lxc-usernsexec -m b:0:100000:65536 --';

/** A script that makes a folder with all that a plain copy would lose, as the root of a container makes it. */
export const richFolder = (folder: string): string => `${asContainer} bash -eu <<'END'
mkdir -m 2750 ${folder}
cd ${folder}
echo secret > settings
ln settings second-name
ln -s /etc/hostname link
mkfifo queue
truncate -s 64M holes
echo end >> holes
echo program > tool
chown -hR 33:33 .
chmod 640 settings
setfacl -m u:1000:r settings
setfacl -d -m g:1000:rx .
setfattr -n user.origin -v upload settings
setcap cap_net_raw=ep tool
touch -h -d '2020-01-02 03:04:05' * .
END`;

/** All that {@link richFolder} has set, as a container sees it. */
export function fingerprint(folder: string): Promise<string> {
  return machine.sh(`${asContainer} bash -eu <<'END'
cd ${folder}
stat -c '%N %F %u:%g %a %h %y' . *
getfacl -n . settings
getfattr -d settings
getcap tool
cat settings tool
stat -c %s holes
if [ $(du -m holes | cut -f1) -le 1 ]; then echo 'the holes are holes'; fi
END`);
}
