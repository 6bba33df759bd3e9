import type { Card } from '../../src/core/chat/card.ts';
import { type ControlContext, defineCommand } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import { requestStateText } from '../cards/requests.ts';
import { defineOption, requestIdOption } from '../options/index.ts';
import { isLinkPlan, proofSentenceVariants, proofSignCommand } from './link/proof.ts';

/** An RSA key of 16,384 bits signs in about 6 kB. */
const signature = defineOption<string>({
  summary: 'The whole output of ssh-keygen -Y sign',
  example: 'signature:"-----BEGIN SSH SIGNATURE-----…"',
  longest: 8_192,
  read: (text) => ({ value: text }),
});

export const personProve = defineCommand({
  name: 'person prove',
  summary: 'Prove with a signature that the GitHub account you want to be linked to is yours',
  examples: ['person prove id:2sjvpvxb signature:"-----BEGIN SSH SIGNATURE-----…"'],
  options: { id: requestIdOption, signature },
  positional: ['id', 'signature'],
  action: 'person.prove',
  risk: 'control',
  request: 'id',
  needsCluster: false,
  private: true,
  actOnRequest: ({ id, signature }, context) => act(id, signature, context),
});

const NOT_ACCEPTED = 'The proof was NOT accepted';

async function act(wanted: string, signature: string, context: ControlContext): Promise<Card> {
  const { records, github, asker, root } = context;
  const { id, command, left, state, requester, plan } = await records.request(wanted);
  if (!isLinkPlan(plan))
    fail('bad-input', {
      what: NOT_ACCEPTED,
      why: `Request ${id} links nobody to GitHub: it is a ${command}`,
      next: cardText`see its id: ${asCode(`${root}approval list`)}`,
    });
  if (state !== 'waiting')
    fail('conflict', {
      what: NOT_ACCEPTED,
      why: `Request ${id} is ${requestStateText({ state, left })}`,
      next: cardText`ask again: ${commandText('person add')}`,
    });
  if (requester !== asker.id || plan.target.id !== asker.id) {
    fail('forbidden', {
      what: NOT_ACCEPTED,
      why: 'You can prove only your own account, and only in your own request',
      next: cardText`ask for it yourself: ${commandText('person add', { person: asker.id, github: plan.intent.login })}`,
    });
  }
  const { login } = plan.intent;
  const seen = await github.keys(login);
  if (!seen.fresh) {
    fail('unavailable', {
      what: NOT_ACCEPTED,
      why: `GitHub must confirm the keys of ${login} first: ${seen.stale ?? 'no answer'}`,
      next: 'try again when GitHub answers, or let somebody approve',
    });
  }
  if (seen.id !== plan.intent.githubId) {
    fail('changed', {
      what: NOT_ACCEPTED,
      why: `${login} is now another account on GitHub (${seen.id})`,
      next: cardText`cancel this request with ${asCode(`${root}run cancel id:${id}`)}, and ask again`,
    });
  }
  const signer = proofSentenceVariants(plan, id)
    .map((text) => github.signer(text, signature))
    .find((fingerprint) => fingerprint !== undefined);
  if (signer === undefined) {
    fail('bad-input', {
      what: NOT_ACCEPTED,
      why: 'This is not a valid signature of the sentence on the card, in the namespace bascule',
      next: `sign exactly this and send the whole output in quotes: ${proofSignCommand(plan, id)}`,
    });
  }
  if (!seen.keys.some(({ fingerprint }) => fingerprint === signer)) {
    fail('forbidden', {
      what: NOT_ACCEPTED,
      why: `The proof was signed by ${signer}, which is not one of the accepted keys of ${login}`,
      next: `sign with one of ${seen.keys.map(({ fingerprint }) => fingerprint).join(', ')}`,
    });
  }
  await context.prove(id);
  return {
    title: `Proved: ${login} is yours`,
    tone: 'good',
    lines: [`Request ${id} goes on: see its card.`],
    details: [`Signed by ${signer}`],
    private: true,
  };
}
