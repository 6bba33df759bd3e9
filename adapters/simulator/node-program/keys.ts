import { hasOurLock, shellBehindLock } from '../../../src/core/node-program/guest-logins.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { changeAccount } from './accounts.ts';
import { refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { setKeysAside } from './homes.ts';
import { withBorrowedOptions, withoutBorrowedOptions } from './jump-lines.ts';
import { localizeExpiry } from './key-expiry.ts';
import {
  addOrRemoveMarker,
  keyFacts,
  linesState,
  markedLines,
  probeMarkerChange,
  replaceMarkedLines,
} from './key-lines.ts';
import { strictTroubles } from './strict-modes.ts';
import { findAccount } from './users.ts';

/** ct.keys.set writes a user's keys in a container; jump.keys and jump.keys.set handle those of a jump account. */

function keysNow(args: VerbArgs<'ct.keys.set'>, call: ProgramCall) {
  const { inside, user } = findAccount(args, call);
  if (!user) return refuse('not-found', 'there is no such account');
  const folder = `${user.home}/.ssh`;
  const file = `${folder}/authorized_keys`;
  // Writing through a link, or above the root, would leave the guest's folder on this machine.
  if (file.includes('/../')) refuse('refused', 'its home folder has a name that cannot be used');
  for (const path of [user.home, folder, file])
    if (inside.stat(path)?.isSymbolicLink()) refuse('refused', `${path} is a symbolic link`);
  // Keys are written so that they work. That takes our lock away, and sets the old file aside.
  const reopens = args.lines.length > 0 && !args.foreign && hasOurLock(user);
  const old = reopens ? '' : (inside.read(file) ?? '');
  return { inside, user, folder, file, old, reopens, lines: localizeExpiry(inside, args.lines) };
}

function ctKeysSet(args: VerbArgs<'ct.keys.set'>, call: ProgramCall) {
  const { vmid, marker, foreign } = args;
  const { inside, user, folder, file, old, reopens, lines } = keysNow(args, call);
  const text = foreign ? addOrRemoveMarker(old, marker, foreign, lines) : replaceMarkedLines(old, marker, lines);
  if (foreign === 'adopt' && probeMarkerChange(text, marker, foreign, lines).state !== 'done')
    refuse('changed', 'some of the keys are gone, or have options');
  // A file that is about to be replaced gets the right mode, so only one that stays is checked.
  const troubles = strictTroubles(inside, user, text === old ? [file] : []).map(({ why }) => why);
  const answer = { vmid, user: user.name, lines: lines.length, troubles };
  if (text === old) return { ...answer, changed: false };
  if (!inside.stat(user.home)) refuse('refused', `its home folder ${user.home} is missing`);
  inside.run(() => {
    if (reopens) {
      setKeysAside(inside, user.home);
      changeAccount(inside, user.name, { shell: shellBehindLock(user.shell) });
    }
    inside.makeFolder(folder, 0o700);
    inside.write(file, text, 0o600);
  });
  call.program.happened('ct.keys.set', `${vmid}/${user.name}`);
  return { ...answer, changed: true, replaced: markedLines(old, marker).length };
}

function jumpText(user: string, { program, config }: ProgramCall): string {
  if (!config.jump.includes(user)) refuse('forbidden', `this node has no jump account named ${user}`);
  return program.jumpKeys.get(user) ?? '';
}

function jumpKeysSet({ user, marker, lines }: VerbArgs<'jump.keys.set'>, call: ProgramCall) {
  const old = jumpText(user, call);
  const text = withBorrowedOptions(replaceMarkedLines(old, marker, lines));
  if (text === old) return { user, changed: false, lines: lines.length };
  call.beginChange();
  call.program.jumpKeys.set(user, text);
  call.program.happened('jump.keys.set', user);
  return { user, changed: true, lines: lines.length, replaced: markedLines(old, marker).length };
}

export const keyVerbs = {
  'ct.keys.set': {
    run: ctKeysSet,
    probe(args, call) {
      const { old, reopens, lines } = keysNow(args, call);
      if (reopens) return { state: 'absent', evidence: `the account ${args.user} is locked` };
      if (args.foreign) return probeMarkerChange(old, args.marker, args.foreign, lines);
      return linesState(old, args.marker, lines);
    },
  },
  'jump.keys': { run: ({ user }, call) => ({ user, keys: keyFacts(withoutBorrowedOptions(jumpText(user, call))) }) },
  'jump.keys.set': {
    run: jumpKeysSet,
    probe: ({ user, marker, lines }, call) => linesState(withoutBorrowedOptions(jumpText(user, call)), marker, lines),
  },
} satisfies Partial<ProgramVerbs>;
