import { PBS_TOKEN_LINES } from '../../../adapters/proxmox/pbs.ts';
import { type BackupServerOptions, SimulatedBackupServer } from '../../../adapters/simulator/backup-server/index.ts';

/** By default the token has the rights that the lines of `bascule init` give it. */
export async function startBackupServer(options: Partial<BackupServerOptions> = {}): Promise<SimulatedBackupServer> {
  const server = new SimulatedBackupServer({ ...options, tokenLines: options.tokenLines ?? PBS_TOKEN_LINES });
  await server.listen();
  return server;
}
