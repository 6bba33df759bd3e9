import { restoreCommand } from '../guest/restore/command.ts';

export const vmRestore = restoreCommand('qemu', [
  'qm restore {vmid}',
  'qm restore {vmid} "{from}"',
  'qmrestore "{from}" {vmid}',
]);
