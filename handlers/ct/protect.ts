import { protectionCommand } from '../guest/protection/command.ts';

export const ctProtect = protectionCommand('lxc', 'protect');
