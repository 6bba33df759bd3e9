import type { ButtonForm, ButtonFormField } from '../core/chat/card.ts';
import type { ButtonClick } from '../core/chat/chat.ts';
import { fail } from '../core/failure.ts';
import type { PolicyNeed } from '../core/people/policy.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { needsSenderStopped } from '../core/recovery/sender-lines.ts';
import type { ButtonVerb } from '../core/store/store.ts';
import { countOf } from '../core/text/format.ts';
import { maskSecrets } from '../core/text/mask-secrets.ts';

/** This file holds the forms that the buttons of a request open before a click counts, and reads their answers. */

/** These name the fields: the target's name or number, the reason, the code of a second factor, the note of a review. */
const TYPED = 'typed';
const REASON = 'reason';
const CODE = 'code';
const NOTE = 'note';

/** A reason stands on cards, where nobody reads an essay. */
const REASON_MAX = 400;
/** The limits of {@link ButtonFormField.label} and {@link ButtonFormField.hint}. */
const LABEL_MAX = 45;
const HINT_MAX = 100;

/** Cards ask for the vmid, which is short, or else for the name. The name of a guest is accepted too. */
export function confirmationWord(request: Pick<RequestRecord, 'plan'>): string {
  const { members, target } = request.plan;
  // Nobody types a hundred numbers. The count shows that they know how far the request reaches.
  if (members) return countOf(members.length, 'guest');
  const { name, vmid } = target;
  return vmid === undefined ? name : String(vmid);
}

const hasNeed = (needs: readonly PolicyNeed[], kind: PolicyNeed['kind']): boolean =>
  needs.some((need) => need.kind === kind);

/** Returns the form behind a button, or undefined when a click is enough. */
export function formForButton(
  verb: ButtonVerb,
  request: RequestRecord,
  needs: readonly PolicyNeed[],
  needsSecondFactor: boolean,
): ButtonForm | undefined {
  if (verb === 'review') return reviewForm;
  if (verb === 'deny') return { title: 'Deny', fields: [denialReasonField(hasNeed(needs, 'reason'))] };
  const isOverride = verb === 'break-glass';
  const fields: ButtonFormField[] = [];
  if (hasNeed(needs, 'reason')) fields.push(reasonField(isOverride ? 'What is the emergency?' : 'Why is it needed?'));
  if (hasNeed(needs, 'typed-confirmation')) fields.push(wordField(request));
  if (needsSecondFactor) fields.push(codeField);
  if (fields.length === 0) return undefined;
  if (verb === 'approve') return { title: 'Approve', fields };
  const note = needsSenderStopped(request.plan) && {
    note: 'You also confirm that the job which sends the copies is stopped.',
  };
  return { title: isOverride ? 'Emergency override' : 'Confirm', ...note, fields };
}

const codeField: ButtonFormField = {
  name: CODE,
  label: 'Code of your authenticator app',
  hint: 'Six digits; each code counts once',
  most: 20,
};

/** A code counts once, so it is never kept to be sent again. */
export const withoutSecondFactorCode = ({ [CODE]: _, ...answers }: Readonly<Record<string, string>>) => answers;

export const readSecondFactorCode = (answers: ButtonClick['answers'] = {}): string => answers[CODE] ?? '';

function wordField(request: RequestRecord): ButtonFormField {
  const word = confirmationWord(request);
  const label = `Type ${word} to confirm`;
  const field = { name: TYPED, most: 250 };
  if (label.length <= LABEL_MAX) return { ...field, label, hint: request.plan.title.slice(0, HINT_MAX) };
  return { ...field, label: 'Type its name to confirm', hint: word.slice(0, HINT_MAX) };
}

const reasonField = (label: string): ButtonFormField => ({
  name: REASON,
  label,
  hint: 'Shown on the card and kept in the audit',
  long: true,
  most: REASON_MAX,
});

const denialReasonField = (isNeeded: boolean): ButtonFormField => ({
  ...reasonField('Why not?'),
  hint: 'The requester reads it, and it is kept in the audit',
  optional: !isNeeded,
});

const reviewForm: ButtonForm = {
  title: 'Review',
  fields: [{ name: NOTE, label: 'What did you find?', optional: true, long: true, most: REASON_MAX }],
};

export const readReviewNote = (answers: ButtonClick['answers'] = {}): string =>
  maskedLine(answers[NOTE] ?? '').slice(0, REASON_MAX);

const maskedLine = (text: string): string => maskSecrets(text.trim()).replaceAll(/\s*\n\s*/g, ' ');

/** Reads whether the word was typed, and the reason. Throws Failed when something that a policy asks for is missing. */
export function readConfirmation(
  request: RequestRecord,
  needs: readonly PolicyNeed[],
  answers: ButtonClick['answers'] = {},
): { readonly typed: boolean; readonly reason: string } {
  const word = confirmationWord(request);
  const answer = answers[TYPED]?.trim() ?? '';
  const accepted = request.plan.members ? [word] : [word, request.plan.target.name];
  // A phone capitalises the first letter by itself. A guest may have no name, and an empty answer confirms nothing.
  const typed = answer !== '' && accepted.some((right) => right.toLowerCase() === answer.toLowerCase());
  if (!typed && hasNeed(needs, 'typed-confirmation'))
    fail('bad-input', {
      what: `Not confirmed: what you typed is not ${word}`,
      why: request.plan.title,
      next: `press the button again and type ${word}`,
      parameters: { [TYPED]: `This is not ${word}` },
    });
  if (!hasNeed(needs, 'reason')) return { typed, reason: '' };
  return { typed, reason: requireReason(answers, 'Not confirmed') };
}

/** Reads why somebody denies a request. It may be empty only where no policy asks for a reason. */
export function readDenialReason(needs: readonly PolicyNeed[], answers: ButtonClick['answers'] = {}): string {
  const isEmpty = maskedLine(answers[REASON] ?? '') === '';
  if (isEmpty && !hasNeed(needs, 'reason')) return '';
  return requireReason(answers, 'Not denied');
}

function requireReason(answers: Readonly<Record<string, string>>, notDone: string): string {
  const reason = maskedLine(answers[REASON] ?? '');
  const refuse = (why: string, besideField: string) =>
    fail('bad-input', {
      what: `${notDone}: it needs a short reason`,
      why,
      next: 'press the button again and say why in a few words',
      parameters: { [REASON]: besideField },
    });
  if (reason === '') return refuse('The reason was empty', 'Say why in a few words');
  if (reason.length > REASON_MAX)
    return refuse(
      `The reason has ${reason.length} characters, at most ${REASON_MAX} are allowed`,
      `At most ${REASON_MAX} characters`,
    );
  return reason;
}
