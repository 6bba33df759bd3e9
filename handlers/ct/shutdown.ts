import { shutdownCommand } from '../guest/set-aside/command.ts';

export const ctShutdown = shutdownCommand('lxc');
