import { howToCall, howToStart } from '../how-to-call.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { shareNewFiles } from '../systemd/account.ts';
import { assertSystemdRuns } from '../systemd/install.ts';
import { serviceWithConfig } from '../systemd/installed.ts';
import { amendStep, forbidChangesStep } from './amend.ts';
import { AnswerTrail } from './answer-trail.ts';
import { changedCertificatesStep } from './changed-certificates.ts';
import { allowChangesStep, missingTokensStep } from './changes.ts';
import { chatStep, willAskForPager } from './chat.ts';
import { openConfigDraft } from './config-draft.ts';
import { checkAndStart, serviceQuestionStep } from './finish.ts';
import { firstHabitsStep } from './habits/index.ts';
import { otherSecretsStep } from './missing-secrets.ts';
import { addPagerStep } from './pager.ts';
import { approverStep, colleagueStep } from './people.ts';
import { createPrompter } from './prompter.ts';
import { proxmoxStep } from './proxmox.ts';
import { reviewSavedAnswers, runInitSteps } from './run-steps.ts';
import { openSavedAnswers } from './saved-answers.ts';
import { sshStep } from './ssh.ts';
import { StoppedByUser } from './terminal-input.ts';
import type { InitStep } from './types.ts';
import { wrapForTerminal } from './wrap-text.ts';

/** `bascule init` leads with questions from nothing to a bot that runs. */

/** A shell reports Ctrl-C with this exit code. */
const EXIT_CODE_CTRL_C = 130;

export async function runInit(options: OptionValues): Promise<number> {
  if (options.service) assertSystemdRuns();
  const service = serviceWithConfig(options.config);
  const isDefaultConfig = [process.env['BASCULE_CONFIG'], 'bascule.yaml'].includes(options.config);
  const configOption = isDefaultConfig ? '' : ` --config ${options.config}`;
  const initCommand = `${howToCall('init')}${configOption}`;
  const stepOptions = (['changes', 'ssh', 'wake', 'service'] as const)
    .filter((name) => options[name])
    .map((name) => ` --${name}`);
  // However the questions end, the service must be able to read what they have written.
  const shareFiles = () => service && shareNewFiles(service);
  const stop = () => {
    shareFiles();
    print(`\nStopped. Your answers so far are kept. To go on: ${initCommand}${stepOptions.join('')}`);
    process.exit(EXIT_CODE_CTRL_C);
  };
  process.once('SIGINT', stop);
  let wantsService: boolean;
  try {
    wantsService = await askQuestions(options);
  } catch (error) {
    if (error instanceof StoppedByUser) return stop();
    throw error;
  } finally {
    process.off('SIGINT', stop);
    shareFiles();
  }
  const startCommand = isDefaultConfig ? howToStart() : howToCall('start');
  return checkAndStart(options, { wantsService, initCommand, startCommand: `${startCommand}${configOption}` });
}

/** Resolves with whether the bot is to be installed as a service. */
async function askQuestions(options: OptionValues): Promise<boolean> {
  const { stdin: input, stdout: output } = process;
  const answers = openSavedAnswers(options.config);
  const terminal = input.isTTY && output.isTTY ? { input, output } : undefined;
  const say = (text: string) => print(wrapForTerminal(text, output.columns));
  const trail = new AnswerTrail();
  const prompter = createPrompter({ flags: options, say, env: process.env, answers, terminal }, trail);
  const draft = openConfigDraft(options.config, process.env, say);
  if (terminal) await reviewSavedAnswers(answers, draft, { terminal, say, trail });
  const { changes, config: file, ssh } = options;
  // For a cluster that is new, --changes is the answer to a question.
  const hasCluster = proxmoxStep.isDone(draft);
  const steps: InitStep[] = [await changedCertificatesStep(file), proxmoxStep];
  if (changes === false && hasCluster) steps.push(forbidChangesStep);
  const habitSources = { flags: options, canAsk: terminal !== undefined };
  if (changes && hasCluster) steps.push(allowChangesStep(file, habitSources));
  else if (!hasCluster || answers.get('changes') === 'yes') steps.push(firstHabitsStep(file, habitSources));
  // Chat comes after the cluster, so that its channel can be set there.
  steps.push(missingTokensStep(file), chatStep);
  if (options.wake && !willAskForPager(draft)) steps.push(addPagerStep);
  const isApproverNamed = options.approver !== undefined;
  if (terminal || isApproverNamed || options.alone !== undefined) steps.push(approverStep(isApproverNamed));
  if (options.colleague !== undefined) steps.push(colleagueStep);
  // A script gives the other secrets in the environment, and doctor names those that are missing.
  if (terminal) steps.push(otherSecretsStep);
  if (ssh) steps.push(sshStep(file, options['ssh-jump'] !== undefined, options['ssh-vms']?.toString().split(',')));
  const isAllDone = steps.every((step) => step.isDone(draft));
  if (isAllDone) print('Everything is set up. To let the bot change things: --changes. SSH to the nodes: --ssh.');
  else if (terminal)
    print(
      'Each answer is checked at once. Type back to change the one before. Ctrl-C stops; the same command goes on.',
    );
  if (isAllDone && terminal && !options.service) steps.push(amendStep);
  let wantsService = options.service === true;
  if (terminal && options.service === undefined && !options['no-start'])
    steps.push(
      serviceQuestionStep((isWanted) => {
        wantsService = isWanted;
      }),
    );
  await runInitSteps(steps, { prompter, draft, trail });
  answers.forget();
  return wantsService;
}
