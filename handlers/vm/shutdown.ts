import { shutdownCommand } from '../guest/set-aside/command.ts';

export const vmShutdown = shutdownCommand('qemu');
