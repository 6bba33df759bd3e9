import { defineCommand } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import { countOf, formatIsoDateTimeWithZone } from '../../src/core/text/format.ts';
import { defineOption, optional } from '../options/index.ts';
import { whyPersonIsUnknown } from '../options/unknown-person.ts';

const person = optional(
  defineOption<string>({
    summary: 'Whose keys; default: yours',
    example: 'person:@alice',
    completes: 'person',
    read: (text) => (text.length <= 80 ? { value: text } : { problem: 'person is longer than 80 characters' }),
  }),
);

export const sshKeys = defineCommand({
  name: 'ssh keys',
  summary: 'The SSH keys that a person has on GitHub, and which ones are too weak',
  examples: ['ssh keys', 'ssh keys person:@alice'],
  options: { person },
  positional: ['person'],
  action: 'ssh.keys',
  risk: 'read',
  private: true,
  needsCluster: false,
  async answer(options, { asker, findPerson, github, mayRun, root, zone }) {
    const who = await findPerson(options.person ?? asker.id);
    const what = 'No keys found';
    if (!who)
      fail('not-found', {
        what,
        why: whyPersonIsUnknown(options.person ?? asker.name),
        next: cardText`mention them, or use their name in the config; ${asCode(`${root}whoami`)} shows yours`,
      });
    if (!who.github)
      fail('not-found', {
        what,
        why: `${who.name} is not linked to a GitHub login`,
        next: cardText`link them: ${commandText('person add', { person: who.id, github: '…' })}`,
      });
    const found = await github.keys(who.github, { mayBeEmpty: true });
    // People compare whole fingerprints with `ssh-keygen -lf`, and a table would cut them.
    const keys = [
      ...found.keys.map((key) => `${key.fingerprint} ${key.type}${key.bits ? ` ${key.bits}` : ''}`),
      ...found.refused.map((key) => `${key.fingerprint ?? '(no fingerprint)'} ${key.type}: refused, ${key.why}`),
    ];
    const usable = found.keys.length === 0 ? 'NO usable key' : countOf(found.keys.length, 'key');
    return {
      title: `${usable} on GitHub: ${who.name} (${found.login})`,
      tone: found.keys.length === 0 || !found.fresh ? 'warning' : 'plain',
      lines: found.stale ? [found.stale] : [],
      code: keys.length > 0 ? [keys.join('\n')] : undefined,
      footer: `GitHub ${formatIsoDateTimeWithZone(found.at, zone)}`,
      hints: [
        mayRun('ssh sync') && who.id === asker.id
          ? cardText`${commandText('ssh sync', { person: 'me' })} applies changed keys`
          : asCode(`${root}whoami`),
      ],
      private: true,
    };
  },
});
