import { type AnswerTrail, type Conversation, WentBack } from './answer-trail.ts';
import { initFlags } from './flags.ts';
import type { SavedAnswers } from './saved-answers.ts';
import { askYesOrNo } from './terminal-questions.ts';
import type { InitStep, Prompter } from './types.ts';
import type { RevertibleDraft } from './write-config.ts';

interface StepParts {
  readonly prompter: Prompter;
  readonly draft: RevertibleDraft;
  readonly trail: AnswerTrail;
}

/** Runs the steps that are not done. When an answer is taken back, so is all that was written since its step began. */
export async function runInitSteps(steps: readonly InitStep[], { prompter, draft, trail }: StepParts): Promise<void> {
  const reverts: (() => void)[] = [];
  let index = 0;
  for (let step = steps[index]; step; step = steps[index]) {
    reverts[index] = draft.mark();
    trail.beginStep(index);
    try {
      // This is checked only now: a new cluster has no channel for its alerts yet, even where chat was ready before.
      if (!step.isDone(draft) && (await step.applies?.(draft)) !== false) {
        prompter.say(`\n== ${step.heading} ==`);
        await step.run(prompter, draft);
        draft.save();
      }
      index += 1;
    } catch (error) {
      if (!(error instanceof WentBack)) throw error;
      index = error.step;
      reverts[index]?.();
    }
  }
}

/** Shows the answers of a run that was stopped. Unless they are kept, each is asked again and offered for Enter. */
export async function reviewSavedAnswers(
  answers: SavedAnswers,
  draft: RevertibleDraft,
  talk: Conversation,
): Promise<void> {
  const saved = answers.list();
  if (saved.length === 0) return;
  const lines = saved.map(
    ({ question, answer }) => `  ${question.replace(/\?.*/s, '?')}  ${answer.replaceAll('\n', ' ')}`,
  );
  talk.say(['\nYou answered before:', ...lines].join('\n'));
  if (await askYesOrNo('Keep these answers?', true, talk)) return;
  for (const { name, answer } of saved) talk.trail.offer(name, answer);
  answers.clear();
  if (answers.configBefore === undefined) return;
  draft.startFrom(answers.configBefore);
  // A token that stayed in the secrets' file would be taken again without a question.
  for (const flag of Object.keys(initFlags).filter((name) => name.endsWith('-token-file'))) {
    const question = flag.replace(/-file$/, '');
    const variable = question.toUpperCase().replaceAll('-', '_');
    const token = answers.configBefore.includes(variable) ? undefined : draft.takeSecret(variable);
    if (token !== undefined) talk.trail.offer(question, token);
  }
}
