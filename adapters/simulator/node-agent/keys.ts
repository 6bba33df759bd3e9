import { createHash } from 'node:crypto';
import { type ContainerAccount, usersOf } from './accounts.ts';
import { badInput, fault, oneLine, visibleBytes } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { guestLabelOf, runOrRecord } from './guest.ts';
import { withBorrowedOptions, withoutBorrowedOptions } from './jump-lines.ts';
import { localizeExpiry } from './key-expiry.ts';
import {
  addOrRemoveMarker,
  checkedLines,
  keyFacts,
  linesState,
  markedLines,
  probeMarkerChange,
  replaceMarkedLines,
  requireKeyLine,
} from './key-lines.ts';
import { fixedScript, RunningContainer, statTypeName } from './running-container.ts';
import { strictTroubles } from './strict-modes.ts';

/** ct.keys.set writes a user's keys in a container; jump.keys and jump.keys.set handle those of a jump account. */

interface KeysArgs {
  readonly user: string;
  readonly marker: string;
  readonly lines: readonly string[];
}
type ContainerKeysArgs = KeysArgs & { readonly vmid: number; readonly mac?: string; readonly foreign?: string };

const KEY_FILE_LIMIT = 262_144;

/** Reads a key file with the rights of its user. */
export function readKeyFileAsUser(
  inside: RunningContainer,
  user: ContainerAccount,
  file: string,
): { text: string } | { why: string } {
  const real = inside.followLinks(file);
  const failure = (why: string) => ({ why: `head: ${why} (exit code 1)` });
  if (!real) return failure(`cannot open '${file}' for reading: No such file or directory`);
  if (real.stat.isDirectory()) return failure(`error reading '${file}': Is a directory`);
  // A link may lead to a file of the system that only root may read.
  if (user.uid !== 0 && !`/${real.relative}`.startsWith(`${user.home}/`) && (real.stat.mode & 0o004) === 0)
    return failure(`cannot open '${file}' for reading: Permission denied`);
  const text = inside.read(file) ?? '';
  if (text.length > KEY_FILE_LIMIT) return { why: `it is larger than ${KEY_FILE_LIMIT} bytes` };
  return { text };
}

function keysNow(args: ContainerKeysArgs, call: AgentCall) {
  const { vmid, user: name } = args;
  const inside = new RunningContainer(call, vmid, args.mac);
  const what = `the keys of ${name} in ${guestLabelOf(call, vmid)} were not changed`;
  const user =
    usersOf(inside, `the users of ${guestLabelOf(call, vmid)} are unknown`, call.agent.now()).find(
      (account) => account.name === name,
    ) ?? fault('not-found', what, 'there is no such account', 'ct.user.ensure makes it');
  if (!/^\/[^\n]+$/.test(user.home) || /\/\.\.?\//.test(`${user.home}/`))
    fault('refused', what, 'its home folder has a name that cannot be used', 'correct it in /etc/passwd');
  const folder = `${user.home}/.ssh`;
  const file = `${folder}/authorized_keys`;
  for (const path of [folder, file]) {
    const stat = inside.stat(path);
    if (!stat) continue;
    const hasRightType = path === folder ? stat.isDirectory() : stat.isFile();
    if (!hasRightType)
      fault(
        'refused',
        what,
        `${visibleBytes(path, 300)} is a ${statTypeName(stat)}`,
        `check it inside the ${inside.noun}`,
      );
  }
  if (!inside.stat(file)) return { inside, user, folder, file, text: '' };
  const read = readKeyFileAsUser(inside, user, file);
  if ('why' in read)
    return fault('refused', what, `${visibleBytes(file, 300)}: ${read.why}`, `check it inside the ${inside.noun}`);
  return { inside, user, folder, file, text: read.text };
}

function wantedLines(args: ContainerKeysArgs): string[] {
  const lines = checkedLines(args, false);
  if (args.foreign && lines.some((line) => requireKeyLine(line).options !== ''))
    badInput('lines that are taken over have no options');
  return lines;
}

/** Adopting never grants access: a key that has been removed meanwhile is not written again. */
function mustHaveAdoptedAll(args: ContainerKeysArgs, label: string, text: string, lines: readonly string[]): void {
  const { state, evidence } = probeMarkerChange(text, args.marker, 'adopt', lines);
  if (state !== 'done')
    fault(
      'changed',
      `the keys of ${args.user} in ${label} were not changed`,
      `${evidence}: the others are gone, or have options`,
      'check who has which keys, then ask again',
    );
}

function ctKeysProbe(args: ContainerKeysArgs, call: AgentCall): object {
  const lines = wantedLines(args);
  if (args.foreign) return probeMarkerChange(keysNow(args, call).text, args.marker, args.foreign, lines);
  const { inside, text } = keysNow(args, call);
  return linesState(text, args.marker, localizeExpiry(inside, 'the keys were not compared', lines));
}

function ctKeysSet(args: ContainerKeysArgs, call: AgentCall) {
  const { vmid, user: name, marker, foreign } = args;
  const wanted = wantedLines(args);
  const current = keysNow(args, call);
  const lines = localizeExpiry(
    current.inside,
    `the keys of ${name} in ${guestLabelOf(call, vmid)} were not changed`,
    wanted,
  );
  const text = foreign
    ? addOrRemoveMarker(current.text, marker, foreign, lines)
    : replaceMarkedLines(current.text, marker, lines);
  if (foreign === 'adopt') mustHaveAdoptedAll(args, current.inside.label, text, lines);
  const { inside, folder, file } = current;
  // A file that is about to be replaced gets the right mode, so only one that stays is checked.
  const filesToCheck = text === current.text && inside.stat(file) ? [file] : [];
  const answer = {
    vmid,
    user: name,
    lines: lines.length,
    troubles: strictTroubles(inside, current.user, filesToCheck).map(({ why }) => why),
  };
  if (text === current.text) return { ...answer, changed: false };
  if (text.length > KEY_FILE_LIMIT) badInput(`the key file would grow beyond ${KEY_FILE_LIMIT} bytes`);
  if (!inside.stat(current.user.home))
    fault(
      'refused',
      `the keys of ${name} in ${guestLabelOf(call, vmid)} were not changed`,
      `its home folder ${visibleBytes(current.user.home, 300)} is missing`,
      `make it inside the ${inside.noun}, owned by ${name}`,
    );
  const token = createHash('sha256').update(`${marker} ${call.agent.log.length}`).digest('hex').slice(0, 16);
  const temporary = `${folder}/.authorized_keys.${token}`;
  inside.run(fixedScript('as', name, ...fixedScript('replace', file, temporary, '600')), text, () => {
    inside.makeFolder(folder, 0o700);
    inside.write(file, text, 0o600);
  });
  if (!call.would) call.agent.happened('ct.keys.set', `${vmid}/${name}`);
  return { ...answer, changed: true, replaced: markedLines(current.text, marker).length };
}

/** Reads a jump account's key file. The call ends unless the account is allowed and cannot run commands. */
function jumpText({ user }: Pick<KeysArgs, 'user'>, call: AgentCall): string {
  const forbidden = (why: string, next: string) => fault('forbidden', 'nothing was done', why, next);
  if (!call.config.jump.includes(user))
    forbidden(`this node has no jump account named ${user}`, 'add it to jump in /etc/bascule-node.json');
  const line = call.agent.passwd.split('\n').find((row) => row.startsWith(`${user}:`));
  const [, , uid, , , , shell] = line?.split(':') ?? [];
  if (shell === undefined)
    fault(
      'not-found',
      'nothing was done',
      `there is no account ${user} on this node`,
      'run what bascule setup node --script prints again',
    );
  // With a real shell, `restrict` would still let a key run commands.
  if (!/\/(?:nologin|false)$/.test(shell) || uid === '0')
    forbidden(
      `the account ${user} can run commands (its shell is ${oneLine(shell)})`,
      `usermod --shell /usr/sbin/nologin ${user}`,
    );
  return call.agent.jumpKeys.get(user) ?? '';
}

const jumpKeys = ({ user }: Pick<KeysArgs, 'user'>, call: AgentCall) => ({
  user,
  keys: keyFacts(withoutBorrowedOptions(jumpText({ user }, call)), 10_000),
});

function jumpKeysProbe(args: KeysArgs, call: AgentCall): object {
  const lines = checkedLines(args, true);
  return linesState(withoutBorrowedOptions(jumpText(args, call)), args.marker, lines);
}

const JUMP_LIMIT = 4_194_304;

function jumpKeysSet(args: KeysArgs, call: AgentCall) {
  const { user, marker } = args;
  const lines = checkedLines(args, true);
  const old = jumpText(args, call);
  const text = withBorrowedOptions(replaceMarkedLines(old, marker, lines));
  if (text === old) return { user, changed: false, lines: lines.length };
  if (text.length > JUMP_LIMIT && text.length > old.length)
    fault(
      'conflict',
      `the keys of ${user} were not changed`,
      `their file would grow beyond ${JUMP_LIMIT} bytes`,
      'end SSH access that nobody needs any more',
    );
  runOrRecord(call, 'write', [`/etc/ssh/bascule-jump/${user}`], text, () => {
    call.agent.jumpKeys.set(user, text);
    call.agent.happened('jump.keys.set', user);
  });
  return { user, changed: true, lines: lines.length, replaced: markedLines(old, marker).length };
}

const wanted = { user: field.aUser, marker: field.aMarker, lines: field.someLines };

export const keyVerbs = {
  'ct.keys.set': defineVerb({
    needs: { ...wanted, vmid: field.aVmid },
    may: { foreign: field.adoptOrRelease, mac: field.aMac },
    run: ctKeysSet,
    probe: ctKeysProbe,
  }),
  'jump.keys': defineVerb({ needs: { user: field.aUser }, may: {}, run: jumpKeys }),
  'jump.keys.set': defineVerb({ needs: wanted, may: {}, run: jumpKeysSet, probe: jumpKeysProbe }),
} satisfies Partial<AgentVerbs>;
