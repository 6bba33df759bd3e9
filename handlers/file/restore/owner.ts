import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { FileVersions } from '../../../src/core/node-program/nodes.ts';
import { type BackupSource, isNodeCall } from '../../../src/core/plans/plan.ts';

/** The owner and mode that a container's file from a Backup Server gets. */
export interface RestoredOwner {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
  /** If the backup did not give them, this tells people what is used instead. */
  readonly guess?: string | undefined;
}

/** Where the backup does not give them, the file gets those that it has now, or had in another version. */
export async function findRestoredOwner(
  source: BackupSource,
  readOtherVersions: () => Promise<FileVersions>,
  context: PlanContext,
): Promise<RestoredOwner> {
  const known = approvedOwner(source, context) ?? (await unlessFailed(() => context.reader.backupFileOwner(source)));
  if (known) return known;
  const other = (await readOtherVersions()).versions.find(({ type }) => type === 'file');
  if (!other) return { uid: 0, gid: 0, mode: 0o600, guess: 'root and 0600, so only root can read the file' };
  const { uid, gid, mode, from } = other;
  const guess = `uid ${uid}, gid ${gid} and ${mode}, as in ${from === 'live' ? 'the current one' : from}`;
  return { uid, gid, mode: Number.parseInt(mode, 8), guess };
}

/** What was approved stays, whether or not the folder can be read a second time. */
function approvedOwner({ pathBase64 }: BackupSource, { previous }: PlanContext): RestoredOwner | undefined {
  const sources = previous?.steps.map(({ call }) => (isNodeCall(call) ? call.archive : undefined));
  const source = sources?.find((one) => one?.kind === 'backup' && one.pathBase64 === pathBase64);
  if (!previous || source?.kind !== 'backup' || !source.file) return undefined;
  const guess = 'guessedOwner' in previous.intent ? previous.intent.guessedOwner : undefined;
  return { ...source.file, guess: typeof guess === 'string' ? guess : undefined };
}

export function guessedOwnerLines(guess: string | undefined): readonly string[] {
  if (guess === undefined) return [];
  return [
    `The file’s old owner and mode could not be read from the backup. Bascule uses ${guess}. If that is wrong, correct it with chown and chmod.`,
  ];
}
