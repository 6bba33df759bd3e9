import { basename } from 'node:path';
import { Failed, fail } from '../../core/failure.ts';
import { doctor } from '../doctor/index.ts';
import { howToCall, howToStart } from '../how-to-call.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { start } from '../start.ts';
import { openAnswers } from './answers.ts';
import { allowChanges, missingTokens } from './changes.ts';
import { chat } from './chat.ts';
import { openDraft } from './draft.ts';
import { Stopped } from './lines.ts';
import { otherSecrets } from './missing-secrets.ts';
import type { Step } from './parts.ts';
import { approver } from './people.ts';
import { proxmox } from './proxmox.ts';
import { sshToNodes } from './ssh.ts';
import { openTalk } from './talk.ts';
import { wrapped } from './wrapped.ts';

/** `bascule init`: from nothing to a bot that runs, in questions. */

/** A shell reports Ctrl-C with this exit code. */
const EXIT_CODE_CTRL_C = 130;

export async function init(options: OptionValues): Promise<number> {
  const isDefaultConfig = [process.env['BASCULE_CONFIG'], 'bascule.yaml'].includes(options.config);
  const configOption = isDefaultConfig ? '' : ` --config ${options.config}`;
  const initCommand = `${howToCall('init')}${configOption}`;
  const stepOptions = (['changes', 'ssh'] as const).filter((name) => options[name]).map((name) => ` --${name}`);
  const stop = () => {
    print(`\nStopped. Your answers so far are kept. To go on: ${initCommand}${stepOptions.join('')}`);
    process.exit(EXIT_CODE_CTRL_C);
  };
  process.once('SIGINT', stop);
  try {
    await askQuestions(options);
  } catch (error) {
    if (error instanceof Stopped) return stop();
    throw error;
  } finally {
    process.off('SIGINT', stop);
  }
  return checkAndStart(options, initCommand, `${isDefaultConfig ? howToStart() : howToCall('start')}${configOption}`);
}

async function askQuestions(options: OptionValues): Promise<void> {
  const { stdin: input, stdout: output } = process;
  const answers = openAnswers(options.config);
  const terminal = input.isTTY && output.isTTY ? { input, output } : undefined;
  const say = (text: string) => print(wrapped(text, output.columns));
  const talk = openTalk({ flags: options, say, env: process.env, answers, terminal });
  const draft = openDraft(options.config, process.env, say);
  const { changes, config: file, ssh } = options;
  // For a cluster that is new, --changes is the answer to a question.
  const hasCluster = proxmox.done(draft);
  const steps: Step[] = [proxmox];
  if (changes && hasCluster) steps.push(allowChanges(file));
  // Chat comes after the cluster, so that its channel can be set there.
  steps.push(missingTokens(file), chat);
  const isApproverNamed = options.approver !== undefined;
  if (terminal || isApproverNamed) steps.push(approver(isApproverNamed));
  // A script gives the other secrets in the environment, and doctor names those that are missing.
  if (terminal) steps.push(otherSecrets);
  if (ssh) steps.push(sshToNodes(file, options['ssh-jump'] !== undefined));
  if (steps.every((step) => step.done(draft)))
    print('Everything is set up. To let the bot change things: --changes. SSH to the nodes: --ssh.');
  else if (terminal) print('Each answer is checked at once. Ctrl-C stops; the same command then goes on from there.');
  for (const step of steps) {
    // This is checked only now: a new cluster has no channel for its alerts yet, even where chat was ready before.
    if (step.done(draft)) continue;
    print(`\n== ${step.says} ==`);
    await step.run(talk, draft);
    draft.save();
  }
  answers.forget();
}

/** Nothing starts that `doctor` finds broken: what is wrong would only come back as a line of a log. */
async function checkAndStart(options: OptionValues, initCommand: string, startCommand: string): Promise<number> {
  print(`\nEverything is written to ${basename(options.config)}. Now it is checked:\n`);
  if (!(await doctor(options.config)))
    return fail('refused', {
      what: '\nThe bot was not started',
      why: 'a line above begins with FAIL',
      next: `do what stands behind its arrow, then type ${initCommand} again. To start all the same: ${startCommand}`,
    });
  if (options['no-start']) {
    print(`\nAll is well. To start the bot: ${startCommand}`);
    return 0;
  }
  print('\nThe bot starts now.\n');
  try {
    await start(options);
    return 0;
  } catch (error) {
    // The store is in use: somebody who adds a setting later usually has the bot running.
    if (!(error instanceof Failed) || error.failure.kind !== 'conflict') throw error;
    return fail('conflict', {
      what: 'The bot runs already, with the config as it was',
      why: error.failure.why,
      next: 'stop it where it runs, and start it there again',
    });
  }
}
