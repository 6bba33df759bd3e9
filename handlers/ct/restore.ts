import { restoreCommand } from '../guest/restore/command.ts';

export const ctRestore = restoreCommand('lxc', ['pct restore {vmid}', 'pct restore {vmid} "{from}"']);
