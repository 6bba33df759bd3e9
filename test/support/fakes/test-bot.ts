import type { Simulator } from '../../../adapters/simulator/index.ts';
import { type AssemblyParts, assembleBot, connectClusters } from '../../../src/app.ts';
import type { Bot } from '../../../src/bot.ts';
import { makeLog } from '../../../src/core/log.ts';
import { connectorFor } from './direct-reads.ts';

type TestBotParts = Pick<AssemblyParts, 'config' | 'chats' | 'store' | 'clock'> &
  Partial<AssemblyParts> & {
    /** These answer healthy reads without a socket, in the suites that allow it. */
    readonly simulators?: readonly Simulator[];
  };

/**
 * Builds the bot of `openWorld`, and of the few worlds that need another chat or clock. By default, it connects to the
 * clusters of its config, polls only when told to, and writes its warnings and fatal errors into `logged`.
 */
export function assembleTestBot(logged: string[], { simulators = [], ...parts }: TestBotParts): Bot {
  const log = parts.log ?? makeLog('warn', { write: (line) => logged.push(line) });
  return assembleBot({
    polls: 'by hand',
    onBroken: (error) => logged.push(`BROKEN ${String((error as Error)?.stack ?? error)}`),
    ...parts,
    log,
    clusters: parts.clusters ?? connectClusters(parts.config, parts.clock, log, connectorFor(simulators)),
  });
}
