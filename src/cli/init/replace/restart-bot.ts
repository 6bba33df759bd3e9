import { readConfig } from '../../../config/read.ts';
import { Failed } from '../../../core/failure.ts';
import { shareNewFiles } from '../../systemd/account.ts';
import { serviceWithConfig } from '../../systemd/installed.ts';
import { restartService } from '../../systemd/restart.ts';
import type { InitRun } from '../types.ts';

export type SwitchOver = 'restarted' | 'failed' | 'by-hand';

/**
 * Restarts the service before an old secret is revoked, and resolves with how that went. This does not wait for the
 * check at the end of `init`, because one node that is down must not keep a leaked secret in use.
 */
export async function switchToNewSecrets({ file, flags }: InitRun, say: (text: string) => void): Promise<SwitchOver> {
  const service = serviceWithConfig(file);
  if (!service || flags['no-start'] || process.getuid?.() !== 0) {
    say('\nA bot that is running keeps its old secrets until you restart it.');
    return 'by-hand';
  }
  try {
    // A bot that runs is not stopped for a config with which it could not start.
    readConfig(file);
    shareNewFiles(service);
    say('\nThe service restarts with the new secret.');
    say(await restartService());
    return 'restarted';
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    say(`CAUTION: the service may not be using the new secret. ${error.failure.what}: ${error.why}`);
    return 'failed';
  }
}
