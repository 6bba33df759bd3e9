import { protectionCommand } from '../guest/protection/command.ts';

export const ctUnprotect = protectionCommand('lxc', 'unprotect');
