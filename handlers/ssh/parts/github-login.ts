import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Github, GithubKey, KeysSeen } from '../../../src/core/github.ts';
import type { Risk } from '../../../src/core/plan.ts';
import { LINKS, type Link, linkSchema, readRecords } from '../../../src/core/records-kept.ts';
import { shortType } from './key-changes.ts';

/** People, their GitHub login and its keys. */

export interface Linked {
  readonly id: string;
  readonly name: string;
  readonly login: string;
  readonly alias?: string;
  readonly link?: Link;
}

type Reader = Pick<PlanContext, 'findPerson' | 'kept' | 'root'>;

/** Throws not-found when nobody is called so. */
export async function somebody(
  text: string,
  { findPerson, root }: Pick<Reader, 'findPerson' | 'root'>,
  what: string,
): Promise<NonNullable<Awaited<ReturnType<PlanContext['findPerson']>>>> {
  return (
    (await findPerson(text)) ??
    fail('not-found', {
      what,
      why: `Nobody here is called ${text}`,
      next: `mention them, or use their name in the config; ${root}whoami shows yours`,
    })
  );
}

/** Somebody with a GitHub login. Throws not-found with how to link one. */
export async function linkedPerson(text: string, context: Reader, what: string): Promise<Linked> {
  const { github, ...found } = await somebody(text, context, what);
  if (github === undefined) {
    return fail('not-found', {
      what,
      why: `${found.name} is not linked to a GitHub login`,
      next: `link them first: ${context.root}person add person:${found.id} github:…`,
    });
  }
  const links = await readRecords(context.kept, LINKS, linkSchema);
  const link = links.find(({ person }) => person === found.id);
  return { ...found, login: github, ...(link ? { link } : {}) };
}

/** GitHub's keys of somebody, of the very account that was linked. Old ones are a risk that people see. */
export async function keysFor(
  { login, link, name }: Pick<Linked, 'login' | 'link' | 'name'>,
  github: Pick<Github, 'keys'>,
  what: string,
): Promise<KeysSeen> {
  const seen = await github.keys(login);
  if (link && link.login.toLowerCase() === login.toLowerCase() && link.githubId !== seen.id) {
    fail('conflict', {
      what,
      why: `${login} is another GitHub account now (${seen.id}) than the one ${name} was linked to (${link.githubId})`,
      next: `call ${name}, do not ask in chat; then link them again`,
    });
  }
  return seen;
}

const RSA_STRONG = 3072;

/** What is not as good as it could be about these keys. */
export function keyRisks(seen: KeysSeen): readonly Risk[] {
  const weak = seen.keys.filter(({ type, bits }) => type === 'ssh-rsa' && (bits ?? 0) < RSA_STRONG);
  return [
    ...(seen.stale
      ? [{ code: 'stale-keys', says: `GitHub does not answer, so the keys may be old: ${seen.stale}.` }]
      : []),
    ...(weak.length > 0
      ? [
          {
            code: 'weak-keys',
            says: `Weak keys, RSA below ${RSA_STRONG} bits: ${weak.map((key) => key.fingerprint).join(', ')}.`,
          },
        ]
      : []),
  ];
}

/** `SHA256:… ed25519`, whole, to compare with `ssh-keygen -lf`. */
export const keyText = ({ fingerprint, type, bits }: GithubKey): string =>
  `${fingerprint} ${shortType(type)}${type === 'ssh-rsa' && bits ? `-${bits}` : ''}`;
