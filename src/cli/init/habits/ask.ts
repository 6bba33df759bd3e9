import type { InitRun, Prompter } from '../types.ts';
import { proposeHabits } from './propose.ts';
import { HABIT_QUESTIONS, readHabitAnswer } from './questions.ts';
import { HABITS, type Habit, type HabitProposal, type SettledHabits, type SiteSurvey } from './types.ts';
import type { WrittenHabits } from './written.ts';

export type HabitAnswerSources = Pick<InitRun, 'flags' | 'env' | 'canAsk' | 'rootScripts'>;

/** Shows the proposals, and lets a person take them all or change any. It returns every habit, the written ones too. */
export async function askForHabits(
  prompter: Prompter,
  site: SiteSurvey,
  { written, implied }: WrittenHabits,
  { flags, canAsk }: HabitAnswerSources,
): Promise<SettledHabits> {
  const flagOf = (habit: Habit) => flags[HABIT_QUESTIONS[habit].flag];
  const flagged = HABITS.filter((habit) => flagOf(habit) !== undefined);
  for (const habit of flagged.filter((name) => written[name] !== undefined))
    prompter.say(`--${HABIT_QUESTIONS[habit].flag} is not taken: the config has ${habit} already. Change it there.`);
  const kept: SettledHabits = {
    ...Object.fromEntries(Object.entries(implied).filter(([habit]) => !flagged.includes(habit as Habit))),
    ...written,
  };

  /** Each answer can change what is proposed after it, so the proposals are made anew for each habit. */
  async function settle(from: SettledHabits, isAsked: (habit: Habit, proposal?: HabitProposal) => boolean) {
    let settled = from;
    for (const habit of HABITS.filter((name) => from[name] === undefined)) {
      const proposal = proposeHabits(site, settled).get(habit);
      let value = proposal?.value;
      if (isAsked(habit, proposal)) value = await askForHabit(prompter, habit, proposal, site, settled);
      settled = { ...settled, [habit]: value };
    }
    return settled;
  }

  const withFlags = await settle(kept, (habit) => flagged.includes(habit));
  const given: SettledHabits = { ...kept, ...Object.fromEntries(flagged.map((habit) => [habit, withFlags[habit]])) };
  const proposals = proposeHabits(site, given);
  if (proposals.size === 0) return given;
  prompter.say(describeProposals(site, proposals, { ...written, ...pickHabits(given, flagged) }, written));
  const takesAll = await prompter.confirm({
    name: 'habits',
    asks: 'Take these? With no, you can change each',
    initial: true,
  });
  // A script that has always worked must not fail over a question that is new.
  const isLeftOpen = (habit: Habit) => !canAsk && habit === 'address';
  const settled = await settle(given, (habit, proposal) => {
    if (!proposal) return false;
    return proposal.value === undefined ? !isLeftOpen(habit) : !takesAll;
  });
  if (takesAll) sayWhatFollows(prompter, site, settled, { proposals, given });
  if (settled.address === undefined)
    prompter.say('No address for new containers was written. To name one: --ct-address FIRST-LAST/PREFIX, or dhcp');
  return settled;
}

/** The answer to an open question can change proposals that were taken already, or add one, such as the gateway. */
function sayWhatFollows(
  prompter: Prompter,
  site: SiteSurvey,
  settled: SettledHabits,
  shown: { readonly proposals: ReadonlyMap<Habit, HabitProposal>; readonly given: SettledHabits },
): void {
  for (const habit of HABITS.filter((name) => shown.given[name] === undefined)) {
    if (settled[habit] === shown.proposals.get(habit)?.value) continue;
    const proposal = proposeHabits(site, { ...settled, [habit]: undefined }).get(habit);
    if (proposal?.value === undefined) continue;
    prompter.say(`${HABIT_QUESTIONS[habit].label}: ${proposal.value} (${proposal.evidence})`);
  }
}

const pickHabits = (habits: SettledHabits, names: readonly Habit[]): SettledHabits =>
  Object.fromEntries(names.map((habit) => [habit, habits[habit]]));

async function askForHabit(
  prompter: Prompter,
  habit: Habit,
  proposal: HabitProposal | undefined,
  site: SiteSurvey,
  settled: SettledHabits,
): Promise<string> {
  const { flag, asks } = HABIT_QUESTIONS[habit];
  const read = (text: string) => readHabitAnswer(habit, text, site, settled);
  const isOpen = proposal !== undefined && proposal.value === undefined;
  const typed = await prompter.text({
    name: flag,
    asks,
    help: isOpen ? describeOpenQuestion(habit, proposal) : undefined,
    initial: proposal?.value,
    async check(text) {
      const answer = read(text);
      return 'problem' in answer ? answer.problem : undefined;
    },
  });
  const answer = read(typed);
  return 'value' in answer ? answer.value : typed;
}

function describeOpenQuestion(habit: Habit, { evidence, example }: HabitProposal): string {
  const why = `\nThe bot cannot guess this one: ${evidence}.`;
  if (habit !== 'address') return why;
  const like = example === undefined ? '' : `, written like ${example}`;
  return `${why} Name a range that no other device and no DHCP server uses${like}. Addresses that guests have are skipped.`;
}

function describeProposals(
  { guests, members, nodes, unread }: SiteSurvey,
  proposals: ReadonlyMap<Habit, HabitProposal>,
  given: SettledHabits,
  written: SettledHabits,
): string {
  const rows = HABITS.flatMap((habit) => {
    const proposal = proposals.get(habit);
    const value = given[habit] ?? proposal?.value ?? 'asked next';
    if (!proposal && given[habit] === undefined) return [];
    const source = written[habit] === undefined ? 'as you said' : 'stays as in the config';
    return [{ label: HABIT_QUESTIONS[habit].label, value, evidence: proposal?.evidence ?? source }];
  });
  const labelWidth = Math.max(...rows.map(({ label }) => label.length));
  const valueWidth = Math.min(34, Math.max(...rows.map(({ value }) => value.length)));
  const lines = rows.map(
    ({ label, value, evidence }) => `  ${label.padEnd(labelWidth)}  ${value.padEnd(valueWidth)}  ${evidence}`,
  );
  const withSeveralCards = guests.filter(({ type, networks }) => type === 'lxc' && networks.length > 1).length;
  if (withSeveralCards > 0)
    lines.push('', `Containers with several network cards: ${withSeveralCards}. A new one gets one card, as above.`);
  const unseen = members.filter((member) => !nodes.some(({ name }) => name === member));
  if (unseen.length > 0)
    lines.push('', `Not seen, since they did not answer: ${unseen.join(', ')} and the guests there.`);
  else if (unread > 0) lines.push('', `Guests that could not be read: ${unread}.`);
  return ['', 'For new containers, going by what you have:', '', ...lines].join('\n');
}
