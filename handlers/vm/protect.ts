import { protectionCommand } from '../guest/protection/command.ts';

export const vmProtect = protectionCommand('qemu', 'protect');
