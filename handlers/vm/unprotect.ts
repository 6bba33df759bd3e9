import { protectionCommand } from '../guest/protection/command.ts';

export const vmUnprotect = protectionCommand('qemu', 'unprotect');
