import { setTimeout as sleep } from 'node:timers/promises';
import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import { fail } from '../../core/failure.ts';
import { logSentence } from '../log-sentences.ts';
import { READY_LINES } from '../start.ts';
import { SERVICE_NAME } from './places.ts';
import { howToRunThisProgram, readLogOf, readUnitState, versionReportedIn } from './running.ts';
import { runSystemCommand } from './system-commands.ts';
import { versionWithBuild } from './version.ts';

/** For systemd a service is up as soon as its process exists, so this waits for the bot's own word in the journal. */

const POLL_MS = 500;
/** A start takes seconds. This leaves room for an old store that is migrated on a slow disk. */
const START_LIMIT_MS = toMs(5 * MINUTE);
const SHOWN_LINES = 15;

/** Starts the service anew, and resolves with a sentence once it is up with this program. Throws Failed if it is not. */
export async function restartService(): Promise<string> {
  runSystemCommand('systemctl', 'daemon-reload');
  runSystemCommand('systemctl', 'restart', SERVICE_NAME);
  const { invocation } = readUnitState();
  const deadline = performance.now() + START_LIMIT_MS;
  for (;;) {
    await sleep(POLL_MS);
    const state = readUnitState();
    const log = readLogOf(invocation);
    if (!state.isActive || state.invocation !== invocation) return failWithLog('The service does not start', log);
    const version = versionReportedIn(log);
    if (version !== undefined) {
      assertIsThisProgram(version);
      const reports = `It reports version ${version}.`;
      if (log.includes(READY_LINES.connected)) return `The service runs, and the bot is connected. ${reports}`;
      if (log.includes(READY_LINES.standby))
        return `The service runs as a standby: another bot leads on its store. ${reports}`;
    }
    if (log.includes(READY_LINES.withoutChat)) return failWithLog('The service runs, but does not reach the chat', log);
    if (performance.now() > deadline) return failWithLog('The service runs, but has not said that it is ready', log);
  }
}

/** After an upgrade, `init` fails unless the restarted service reports the new version. */
function assertIsThisProgram(running: string): void {
  const ours = versionWithBuild();
  if (running === ours) return;
  fail('conflict', {
    what: 'The service was restarted, but NOT with this program',
    why: `it runs ${running}, and this command is ${ours}`,
    next: howToRunThisProgram(),
  });
}

function failWithLog(what: string, log: string): never {
  const lines = log.split('\n').slice(-SHOWN_LINES);
  const sentences = lines.map((line) => (/^\{.*\}$/.test(line) ? logSentence(line) : line));
  return fail('unavailable', {
    what,
    why: sentences.join('\n') || 'its log is empty',
    next: `fix that, then type the same again. Config and store are in place. The whole log: journalctl -u ${SERVICE_NAME}`,
  });
}
