import { closeSync, createReadStream, existsSync, openSync, readSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { currentAndReplacedKeys } from '../../../adapters/key-files/rotated.ts';
import { checkAudit, openAudit } from '../../../adapters/store/audit-reader.ts';
import type { Config } from '../../config/schema.ts';
import { fail } from '../../core/failure.ts';
import type { AuditEntry } from '../../core/plans/request.ts';
import { createAuditSealer } from '../../core/store/audit-chain.ts';
import { type AuditAnchor, AuditChainCheck, type AuditCheckResult } from '../../core/store/audit-check.ts';
import { countOf } from '../../core/text/format.ts';
import { parseAuditAnchor, readAuditAnchors } from '../../health/audit-anchors.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { readConfigWithStoreSecrets } from '../store-config.ts';
import { asOwnerOf, asOwnerOfStore } from '../without-root.ts';

/**
 * Runs `bascule audit verify`, and resolves with the exit code: 1 when anything is wrong. The bot may run beside it.
 * The records are judged in `src/core/store/audit-check.ts`.
 */
export async function verifyAudit(options: OptionValues): Promise<0 | 1> {
  const config = readConfigWithStoreSecrets(options.config);
  const keys = await asOwnerOfStore(config, () => currentAndReplacedKeys(config.keys, 'audit').map(createAuditSealer));
  const anchors = [
    ...anchorsFromFile(options, config),
    ...(options.head ?? []).map((head) => parseAuditAnchor(head, '--head')),
  ];
  const givenFile = options.file;
  const verdict = await verifyRecords(config, givenFile, { keys, anchors });
  const where = givenFile ?? ('file' in config.store ? config.store.file : 'the PostgreSQL store');
  print(describeAuditCheck(where, verdict, keys.length > 0, anchors).join('\n'));
  return verdict.wrongs === 0 ? 0 : 1;
}

/** A file that was named with `--anchor` must exist. The one in the config may not have been written yet. */
function anchorsFromFile(options: OptionValues, config: Config): readonly AuditAnchor[] {
  if (options.anchor !== undefined) return readAuditAnchors(options.anchor);
  const { file } = config.audit.anchor;
  return file && existsSync(file) ? readAuditAnchors(file) : [];
}

type Proofs = {
  readonly keys: readonly ReturnType<typeof createAuditSealer>[];
  readonly anchors: readonly AuditAnchor[];
};

/** `--file` may name an export or a store. Without it, the store of the config is checked. */
function verifyRecords(config: Config, file: string | undefined, proofs: Proofs): Promise<AuditCheckResult> {
  if (file === undefined) return asOwnerOfStore(config, () => verifyStore(config.store, proofs));
  if (existsSync(file) && !isSqliteFile(file)) return verifyExport(file, proofs);
  return asOwnerOf(file, () => verifyStore({ file }, proofs));
}

async function verifyStore(store: Config['store'], proofs: Proofs): Promise<AuditCheckResult> {
  const reader = openAudit(store);
  try {
    return await checkAudit(reader, proofs);
  } finally {
    await reader.close();
  }
}

/** An export has no end of its own: only an anchor tells whether it is whole. */
async function verifyExport(file: string, proofs: Proofs): Promise<AuditCheckResult> {
  const check = new AuditChainCheck({ ...proofs, from: 'anywhere' });
  let line = 0;
  for await (const text of createInterface({ input: createReadStream(file), crlfDelay: Number.POSITIVE_INFINITY })) {
    line += 1;
    if (text.trim() !== '') check.add(readEntry(text, `${file}:${line}`));
  }
  return check.finish();
}

function readEntry(text: string, where: string): AuditEntry {
  try {
    const { seq, at, id, kind, who, body, previous, hash, seal } = JSON.parse(text) as AuditEntry;
    if (Number.isSafeInteger(seq) && typeof hash === 'string' && typeof seal === 'string')
      return { seq, at, id, kind, who, body, previous, hash, seal };
  } catch {
    // The failure below reports it, without showing what the line holds.
  }
  return fail('bad-input', {
    what: 'The audit was not checked',
    why: `${where} is not an audit record`,
    next: 'give --file a store, or a file from bascule audit export',
  });
}

function isSqliteFile(file: string): boolean {
  const descriptor = openSync(file, 'r');
  try {
    const header = Buffer.alloc(15);
    readSync(descriptor, header, 0, 15, 0);
    return header.toString('latin1') === 'SQLite format 3';
  } finally {
    closeSync(descriptor);
  }
}

export function describeAuditCheck(
  where: string,
  verdict: AuditCheckResult,
  hasKeys: boolean,
  anchors: readonly AuditAnchor[],
): readonly string[] {
  const { first, last, records, unknown, unsealed, wrong, wrongs } = verdict;
  const range = records > 1 ? ` (${first} to ${last})` : '';
  const scope = `${countOf(records, 'record')}${range} in ${where}`;
  const hasCheckedSeals = hasKeys && unsealed < records;
  const lines: string[] = [];
  if (wrongs > 0) {
    lines.push(`Audit CHANGED or incomplete: ${scope}`, ...wrong.map(({ says }) => `  ${says}`));
    if (wrongs > wrong.length) lines.push(`  and ${wrongs - wrong.length} more`);
  } else {
    const seal = hasCheckedSeals ? ', the right seal' : '';
    lines.push(`Audit OK: ${scope}`, `Every record has the right hash${seal} and follows the one before it.`);
  }
  if (!hasKeys)
    lines.push(
      'The seals were not checked: the folder keys: has no audit.key. Without seals, whoever can write the store can change records unnoticed.',
    );
  if (unknown > 0) lines.push(`${recordsHave(unknown)} a seal that was not checked: its key is missing.`);
  if (unsealed > 0) {
    const protection = hasCheckedSeals ? ' The seals of later records protect them.' : '';
    lines.push(`${recordsHave(unsealed)} no seal: written before there was a key.${protection}`);
  }
  return [...lines, ...tailLines(verdict, anchors)];
}

function recordsHave(records: number): string {
  return records === 1 ? '1 record has' : `${records} records have`;
}

/** Says what is known about the end of the chain, which only an anchor outside the store can prove. */
function tailLines({ anchored, last }: AuditCheckResult, anchors: readonly AuditAnchor[]): readonly string[] {
  const unproved = 'Not proved: that no records are missing at the end.';
  if (anchored === undefined) {
    if (anchors.length > 0) return [`${unproved} No anchor matches.`];
    return [`${unproved} An older copy of the store looks right too. Set audit.anchor in the config, or add --head.`];
  }
  const newer = anchored.seq === last ? '' : ` The ${last - anchored.seq} newer records have no anchor.`;
  return [
    `Proved: nothing is missing up to record ${anchored.seq} (${anchored.from}).${newer}`,
    `Not proved: that ${last} is the last record. If a message or webhook names a later one, add it with --head.`,
  ];
}
