import { isDeepStrictEqual } from 'node:util';
import { howToCall, howToStart } from '../how-to-call.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { shareNewFiles } from '../systemd/account.ts';
import { assertSystemdRuns } from '../systemd/install.ts';
import { serviceWithConfig } from '../systemd/installed.ts';
import { backupServerStep } from './add-backup-server.ts';
import { clusterStep } from './add-cluster.ts';
import { amendStep, forbidChangesStep } from './amend.ts';
import { AnswerTrail } from './answer-trail.ts';
import { backupTestsStep } from './backup-tests.ts';
import { changedCertificatesStep, newAuthorityStep } from './changed-certificates.ts';
import { allowChangesStep, missingTokensStep } from './changes.ts';
import { chatStep } from './chat.ts';
import { checkAndStart, type InitOutcome, serviceQuestionStep } from './finish.ts';
import { firstHabitsStep } from './habits/index.ts';
import { heartbeatStep } from './heartbeat.ts';
import { otherSecretsStep } from './missing-secrets.ts';
import { longestAccessStep } from './optional-features.ts';
import { addPagerStep } from './pager.ts';
import { approverStep, colleagueStep, leadStep } from './people.ts';
import { createPrompter } from './prompter.ts';
import { clustersInDraft, hasCluster } from './proxmox-questions.ts';
import { revokeOldSecretsStep } from './replace/old-secrets.ts';
import { switchToNewSecrets } from './replace/restart-bot.ts';
import { replaceSecretStep, tokenFileSteps } from './replace/steps.ts';
import { readReplacedSecrets } from './replace/storage.ts';
import { rootScriptsFor } from './root-scripts.ts';
import { reviewSavedAnswers, runInitSteps } from './run-steps.ts';
import { saveLoginStep } from './save-login.ts';
import { openSavedAnswers, type SavedAnswers } from './saved-answers.ts';
import { wantsChanges, wantsNodeAccounts } from './scope.ts';
import { secondFactorStep } from './second-factor.ts';
import { firstSshStep, sshStep, widenNodesStep } from './ssh.ts';
import { StoppedByUser } from './terminal-input.ts';
import { separateTokenInEnvironment } from './token-in-environment.ts';
import type { ConfigDraft, InitRun, InitStep } from './types.ts';
import { refuseUnusedFlags } from './unused-flags.ts';
import { updateSetupStep } from './update-setup.ts';
import { wrapForTerminal } from './wrap-text.ts';
import { openConfigDraft } from './write-config.ts';
import { settingAt } from './yaml-text.ts';

/** `bascule init` leads with questions from nothing to a bot that runs. */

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
  // These say which server the run is about, and how to log in there.
  for (const name of ['cluster', 'pve-address', 'pbs-address', 'login', 'via'] as const)
    if (options[name]) stepOptions.push(` --${name} ${options[name]}`);
  if (options.replace) stepOptions.push(` --replace ${options.replace.replaceAll(' ', '-')}`);
  // However the questions end, the service must be able to read what they have written.
  const shareFiles = () => service && shareNewFiles(service);
  const stop = () => {
    shareFiles();
    print(`\nStopped. Your answers so far are kept. To go on: ${initCommand}${stepOptions.join('')}`);
    process.exit(EXIT_CODE_CTRL_C);
  };
  process.once('SIGINT', stop);
  let outcome: InitOutcome;
  try {
    outcome = await askQuestions(options);
  } catch (error) {
    if (error instanceof StoppedByUser) return stop();
    throw error;
  } finally {
    process.off('SIGINT', stop);
    shareFiles();
  }
  const startCommand = isDefaultConfig ? howToStart() : howToCall('start');
  return checkAndStart(options, { ...outcome, initCommand, startCommand: `${startCommand}${configOption}` });
}

export async function askQuestions(options: OptionValues): Promise<InitOutcome> {
  const { stdin: input, stdout: output } = process;
  const { config: file } = options;
  const answers = openSavedAnswers(file);
  const terminal = input.isTTY && output.isTTY ? { input, output } : undefined;
  const say = (text: string) => print(wrapForTerminal(text, output.columns));
  const trail = new AnswerTrail();
  const draft = openConfigDraft(file, process.env, say);
  if (terminal) await reviewSavedAnswers(answers, draft, { terminal, say, trail });
  const env = terminal ? process.env : separateTokenInEnvironment(process.env, draft, options);
  const usedFlags = new Set<string>();
  const prompter = createPrompter({ flags: options, usedFlags, say, env, answers, terminal }, trail);
  const named = clustersInDraft(draft).find(({ name }) => name === options.cluster?.toLowerCase());
  const run: InitRun = {
    file,
    flags: options,
    env,
    canAsk: terminal !== undefined,
    rootScripts: rootScriptsFor(options, usedFlags, terminal !== undefined, draft),
    usedFlags,
    meant: { name: named?.name },
  };
  // A name that is wrong must not lead the other options to another cluster.
  if (hasCluster(draft) && options['pve-address'] === undefined)
    await refuseUnusedFlags({ ...run, flags: { cluster: options.cluster } }, draft);
  const stoppedAt = options.changes ? undefined : clusterAddedBeforeStop(answers, draft);
  const addedCluster = () => (run.meant.isNew ? run.meant.name : stoppedAt);
  const habitsStep = firstHabitsStep(file, run, addedCluster);
  const nodesStep = firstSshStep(run, () => (wantsNodeAccounts(answers) ? addedCluster() : undefined));
  const steps = await planSteps(run, habitsStep);
  const wasReadOnly = (...path: string[]) => settingAt(answers.configBefore ?? '', [...path, 'readonly']) === true;
  const hasOnlyWatched = () =>
    options.changes === true && (wasReadOnly() || wasReadOnly('clusters', run.meant.name ?? ''));
  if (options.ssh) steps.push(sshStep(run, hasOnlyWatched));
  else if (options.ssh === undefined) steps.push(widenNodesStep(run, hasOnlyWatched), nodesStep);
  const mayOfferTests = () => run.canAsk && trail.hasAnswers;
  steps.push(
    saveLoginStep(run),
    backupTestsStep(run, () => answers.configBefore ?? '', mayOfferTests),
  );
  const isAllDone = steps.every((step) => step.isDone(draft));
  const configured = clustersInDraft(draft).map(({ name }) => name);
  const update = updateSetupStep(run, (name) => configured.includes(name) && name !== stoppedAt);
  const isUpToDate = isAllDone && (update.isDone(draft) || !(await update.applies?.(draft)));
  steps.push(newAuthorityStep(file), ...(isUpToDate ? [] : [update]));
  if (terminal && !isAllDone)
    print(
      'Each answer is checked at once. Type back to change the one before. Ctrl-C stops; the same command goes on.',
    );
  if (isAllDone) await refuseUnusedFlags(run, draft);
  // The menu stays open meanwhile, because a node can be down for weeks.
  if (isAllDone && readReplacedSecrets(draft).length > 0)
    say('An old secret is not yet known to be revoked. This run goes on with that, also if you change nothing else.');
  else if (isUpToDate && !options.service)
    print(
      'Everything is set up. To let the bot change things: --changes. The node account: --ssh. Another cluster: --pve-address. A new token or key: --replace.',
    );
  if (isAllDone && terminal && !options.service) {
    const adding = { cluster: clusterStep(run), backupServer: backupServerStep(run) };
    const approver = approverStep(false);
    const newApprover = { ...approver, isDone: () => !run.meant.isNew || approver.isDone(draft) };
    steps.push(amendStep({ ...adding, secret: replaceSecretStep(run) }), habitsStep, chatStep, newApprover, nodesStep);
  }
  steps.push(...precautionSteps(run, answers, draft, trail, isAllDone));
  let wantsService = options.service === true;
  if (terminal && options.service === undefined && !options['no-start'])
    steps.push(
      serviceQuestionStep((isWanted) => {
        wantsService = isWanted;
      }),
    );
  const pagersBefore = draft.get(['pagers']);
  await runInitSteps(steps, { prompter, draft, trail });
  answers.forget();
  if (!isAllDone) await refuseUnusedFlags(run, draft, pagersBefore);
  if (readReplacedSecrets(draft).length === 0) return { wantsService };
  const switchOver = await switchToNewSecrets(run, say);
  // A revocation cannot be taken back, so no `back` leads from here to the earlier questions.
  const lastTrail = new AnswerTrail();
  const unsaved = { get: () => undefined, keep: () => undefined, forget: () => undefined };
  const lastPrompter = createPrompter({ flags: {}, say, env: {}, answers: unsaved, terminal }, lastTrail);
  await runInitSteps([revokeOldSecretsStep(run, switchOver)], { prompter: lastPrompter, draft, trail: lastTrail });
  const hasOldSecrets = readReplacedSecrets(draft).length > 0;
  return { wantsService, switchOver, hasOldSecrets, hasMissedAim: hasOldSecrets && usedFlags.has('replace') };
}

/** These follow a run that makes them necessary. They ask nothing where flags have answered everything else. */
function precautionSteps(run: InitRun, answers: SavedAnswers, draft: ConfigDraft, trail: AnswerTrail, isMenu: boolean) {
  const before = (...path: string[]) => settingAt(answers.configBefore ?? '', path);
  const isChanged = (setting: string) => !isDeepStrictEqual(before(setting), draft.get([setting]));
  const mayAsk = () => run.canAsk && trail.hasAnswers;
  const isMeant = (cluster: string) => before('clusters', cluster) === undefined || (isMenu && mayAsk());
  const hasNewApprovals = () => run.flags.changes || run.meant.isNew || ['people', 'policy'].some(isChanged);
  return [heartbeatStep(run.file, isMeant, mayAsk), secondFactorStep(run.file, () => mayAsk() && hasNewApprovals())];
}

/** Somebody who stopped after the token of a cluster that allows changes goes on with its containers and nodes. */
function clusterAddedBeforeStop(answers: SavedAnswers, draft: ConfigDraft): string | undefined {
  if (!wantsChanges(answers)) return undefined;
  const isAdded = (name: string) => settingAt(answers.configBefore ?? '', ['clusters', name]) === undefined;
  return clustersInDraft(draft).findLast(({ name }) => isAdded(name))?.name;
}

async function planSteps(run: InitRun, habitsStep: InitStep): Promise<InitStep[]> {
  const { file, flags, canAsk, meant, usedFlags } = run;
  const steps = [await changedCertificatesStep(file), clusterStep(run), habitsStep];
  if (flags.changes === false) steps.push(forbidChangesStep(meant));
  // The later steps ask servers, and need secrets that work.
  steps.push(replaceSecretStep(run), ...tokenFileSteps(run));
  if (flags.changes) steps.push(allowChangesStep(file, run, meant));
  // Chat comes after the cluster, so that its channel can be set there.
  steps.push(missingTokensStep(file, run), chatStep, backupServerStep(run));
  if (flags['ssh-longest'] !== undefined) steps.push(longestAccessStep(run));
  if (flags.wake) steps.push(addPagerStep(() => usedFlags.has('wake')));
  const isApproverNamed = flags.approver !== undefined;
  if (canAsk || isApproverNamed || flags.alone !== undefined) steps.push(approverStep(isApproverNamed));
  if (flags.colleague !== undefined) steps.push(colleagueStep);
  if (flags.lead) steps.push(leadStep);
  // A script gives the other secrets in the environment, and doctor names those that are missing.
  if (canAsk) steps.push(otherSecretsStep);
  return steps;
}
