import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { readConfig } from '../../config/read.ts';
import { Failed, fail } from '../../core/failure.ts';
import { runDoctor } from '../doctor/index.ts';
import { installationChecks } from '../doctor/installation.ts';
import { briefReport, type DoctorReport, runDoctorChecks } from '../doctor/run-and-print.ts';
import { howToCall, howToRestartService } from '../how-to-call.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { start } from '../start.ts';
import { shareNewFiles } from '../systemd/account.ts';
import { assertRootFor, installService, refreshService } from '../systemd/install.ts';
import { findInstalledService, serviceWithConfig } from '../systemd/installed.ts';
import { isSystemdRunning, SERVICE_NAME, servicePlaces } from '../systemd/places.ts';
import { restartService } from '../systemd/restart.ts';
import type { SwitchOver } from './replace/restart-bot.ts';
import type { InitStep } from './types.ts';

/** After the questions, `bascule init` checks the config, and starts the bot here or restarts the service. */

/** The last question is asked only where the answer yes could be carried out. */
export const serviceQuestionStep = (onAnswer: (isWanted: boolean) => void): InitStep => ({
  name: 'service',
  heading: 'Keep it running',
  isDone: () => !isSystemdRunning() || existsSync(servicePlaces().unit),
  async run(prompter) {
    const asks = 'Install the bot as a systemd service, so that it runs after you log out and after a reboot?';
    onAnswer(await prompter.confirm({ name: 'service', asks, initial: true }));
  },
});

export interface InitOutcome {
  readonly wantsService: boolean;
  /** How the running bot gets its new secret, if there is one. */
  readonly switchOver?: SwitchOver;
  /** A replaced secret is not yet known to be revoked. */
  readonly hasOldSecrets?: boolean;
  /** Revoking it was the purpose of this run, which therefore fails. */
  readonly hasMissedAim?: boolean;
}

export interface InitEnding extends InitOutcome {
  /** People type these lines to come back here, and to start the bot. */
  readonly initCommand: string;
  readonly startCommand: string;
}

/** Nothing starts unasked that `doctor` finds broken: what is wrong would only come back as a line of a log. */
export async function checkAndStart(options: OptionValues, ending: InitEnding): Promise<number> {
  print(`\nEverything is written to ${basename(options.config)}. Now it is checked:\n`);
  const { failed, hasOutageGaps } = await checkBriefly(options.config);
  const isWell = failed.length === 0;
  const isService = serviceWithConfig(options.config) !== undefined;
  const exitCode = isWell && !ending.hasMissedAim ? 0 : 1;
  if (ending.hasOldSecrets)
    print(
      `\nAn old secret is NOT known to be revoked. Do what stands behind its arrow, then type ${ending.initCommand} again.`,
    );
  // The line that starts a container does nothing to one that runs.
  if (ending.switchOver === 'by-hand' && !isService)
    print('\nIf the bot still runs with the old secret, restart it now. It fails once that secret is revoked.');
  if (ending.switchOver === 'restarted' && !ending.wantsService) return exitCode;
  let { startCommand } = ending;
  if (isService) startCommand = howToRestartService();
  else if (ending.wantsService) startCommand = `${ending.initCommand} --service`;
  const ofService = ending.switchOver === 'failed' ? 'may not be running with the new secret' : 'was not restarted';
  // A node that is down must not keep the bot from becoming a service.
  if (!isWell && !options.service)
    return fail('refused', {
      what: isService ? `\nThe service ${ofService}` : '\nThe bot was not started',
      why: 'a line above begins with FAIL',
      next: `do what stands behind its arrow, then type ${ending.initCommand} again. To start all the same: ${startCommand}`,
    });
  if (ending.wantsService) {
    assertRootFor(options.config, options['no-start'] ? ['--service', '--no-start'] : ['--service']);
    print('');
    await installService(options.config, print);
  }
  if (ending.wantsService || isService) await startService(options);
  else if (options['no-start'])
    print(`\n${ending.hasOldSecrets || hasOutageGaps ? '' : 'All is well. '}To start the bot: ${startCommand}`);
  else await startHere(options);
  if (!isWell) print('A line above begins with FAIL: do what stands behind its arrow.');
  return exitCode;
}

/** `bascule restart` asks nothing. A node that is down does not stop it, but what would keep the bot from starting does. */
export async function runRestart(options: OptionValues): Promise<number> {
  const refuse = (why: string, next: string) => fail('refused', { what: 'The bot was not restarted', why, next });
  const service = serviceWithConfig(options.config);
  const byHand = `stop the bot and start it again (with Docker: docker compose restart), or make it a service: ${howToCall('init --service')}`;
  if (!service) return refuse(`no systemd service has the config ${options.config}`, byHand);
  if (process.getuid?.() !== 0) refuse('only root can restart a service', howToRestartService());
  shareNewFiles(service);
  const { failed } = await checkBriefly(options.config);
  if (failed.includes('config') || failed.includes('policies'))
    refuse('it could not start with this config', 'fix the lines above that begin with FAIL, and type the same again');
  if (service.isWrittenByInit) refreshService(service, print);
  await startService(options);
  return failed.length > 0 ? 1 : 0;
}

/** It prints what `doctor` does, with one line for all commands that are off. Resolves with what has failed. */
async function checkBriefly(file: string) {
  const brief = briefReport({ foldsOff: true });
  const failed: string[] = [];
  let hasOutageGaps = false;
  const report: DoctorReport = (line, finding) => {
    if (finding.isOutageGap) hasOutageGaps = true;
    if (finding.state === 'wrong') failed.push(finding.about);
    brief.report(line, finding);
  };
  await runDoctor(file, report, { withInstallation: false });
  brief.finish();
  return { failed, hasOutageGaps };
}

async function startService(options: OptionValues): Promise<void> {
  if (options['no-start'] || process.getuid?.() !== 0)
    return print(`\nTo start the service with this config: ${howToRestartService()}`);
  print('\nThe service starts now.');
  print(`${await restartService()} Its log: journalctl -u ${SERVICE_NAME} -f`);
  const file = findInstalledService()?.config ?? options.config;
  await runDoctorChecks(installationChecks(file, readConfig(file)), (line, { state }) => {
    if (state !== 'ok') print(line);
  });
}

async function startHere(options: OptionValues): Promise<void> {
  print('\nThe bot starts now.\n');
  try {
    await start(options);
  } catch (error) {
    // The store is in use: somebody who adds a setting later usually has the bot running.
    if (!(error instanceof Failed) || error.failure.kind !== 'conflict') throw error;
    fail('conflict', {
      what: 'The bot runs already, with the config as it was',
      why: error.why,
      next: 'stop it where it runs, and start it there again',
    });
  }
}
