import { hash } from 'node:crypto';
import { allowing, type Call, FOLDER, type Given } from '../scenario.ts';

/** Files in a VM. All that the node knows of them is the VM's own word, so here the VM only talks. */

/** It answers each action of vm-files.sh with the file vm/ACTION, and after a move with ACTION.moved if that exists. */
const QM = `cd $NODE
case $2 in
cmd) echo {} ;;
exec) cat > /dev/null; echo \${19} > tools/action; [ \${19} = look ] || echo \${19} >> vm-was-told; echo '{"pid":1}' ;;
*) answer=vm/$(cat tools/action)
  grep -qs 'place\\|undo' vm-was-told && [ -e $answer.moved ] && answer=$answer.moved
  cat $answer ;;
esac`;

const base64 = (text: string) => Buffer.from(text).toString('base64');

export function telling(words: Record<string, string | undefined>, code = 0): string {
  const lines = Object.entries(words).map(([word, text]) => (text === undefined ? '' : `${word} ${base64(text)}\n`));
  const said = { 'out-data': base64(lines.join('')), 'err-data': `\nbascule exit ${code}\n` };
  return JSON.stringify({ exited: 1, exitcode: 0, ...said });
}

export const MISSING = 'missing\n';
const SHA256 = hash('sha256', 'old\n');
/** A file of root with mode 0644, as stat and sha256sum print it. */
export const file = (inode: number, sha256 = SHA256) => `${inode} 81a4 1 0 0 4 1795000000\n${sha256}  -\n`;
export const [PRESENT, RESTORED] = [11, 12];
export const DISK = '20 1 8:1 / / rw - ext4 /dev/sda1 rw\n';

/** The entries are those of a restore that overwrites, in the order in which the node asks for them. */
export function looking({ kept = MISSING, target = file(PRESENT), undone = MISSING, ...more }: Record<string, string>) {
  const entries = { entry0: kept, entry1: target, entry2: target, entry3: MISSING, entry4: undone };
  return telling({ folder: '/etc\0/etc', mounts: DISK, free: '1000 4096\n', ...entries, ...more });
}
export const seeing = (seen: Record<string, string>): Given => ({ 'vm/look': looking(seen) });

export const TALKING_VM: Given = {
  ...allowing({ vms: [102] }),
  ...seeing({}),
  'nodes/ovh1/qemu-server/102.conf': 'agent: 1\n',
  'tools/qm': QM,
  'vm/receive': telling({}),
  'vm/seal': telling({ inode: `${RESTORED}\n` }),
  'vm/place': telling({}),
  'vm/undo': telling({}),
  'vm/clean': telling({}),
  'nodestate/restores': FOLDER,
};

/** A tar with one member of this type: 0 is a file, 2 a link. */
export function archiveOf(type: string): Buffer {
  const archive = Buffer.alloc(2048);
  archive.write(['0000644', '0000000', '0000000', '00000000004', '15277300300'].join('\0'), 100);
  archive.write(type, 156);
  archive.write('old\n', 512);
  return archive;
}

export const [vmid, run, path, stamp] = [102, 'run-1', '/etc/app.conf', '20261121T003152Z'];
export const ARCHIVE = archiveOf('0');
export const unpack = (approved = ARCHIVE, sent = approved, bytes = approved.length): Call => [
  'file.unpack',
  { vmid, run, path, from: 'backup', overwrite: true, stamp, bytes, sha256: hash('sha256', approved) },
  'run',
  sent,
];
