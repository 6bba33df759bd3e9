import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { thinPoolAdvice } from '../../adapters/simulator/cluster/thin-pools.ts';
import { BAD_INPUT, blamesArchive, OTHER_CAUSES } from '../../src/core/backups/unpack-failures.ts';
import { FAILED_POOL_ERROR } from '../../src/core/pve/failed-pool.ts';
import { skippedFileIn } from '../../src/core/pve/skipped-files.ts';
import { readPbsLog } from '../../src/monitoring/detectors/backup-server/task-log.ts';
import { FOUND_DAMAGE } from '../../src/monitoring/detectors/backup-server/tasks.ts';
import { MISSING_VOLUME_ERROR } from '../../src/monitoring/detectors/ha/missing-disks.ts';
import { TROUBLE_CLASSES } from '../../src/monitoring/systems/zfs-pools/posting/mails.ts';
import { parseDataErrors, parseScrub } from '../../src/monitoring/systems/zfs-pools/status.ts';

/**
 * Lists the patterns that decide whether a backup, a pool or a disk is damaged, and where each sample comes from: a
 * recording of the real program, or its source. What only the simulator says is no evidence, and has no place here.
 */

interface Sample {
  readonly origin: string;
  readonly lines: readonly string[];
}

const recording = (path: string) => readFileSync(new URL(`../fixtures/recordings/${path}`, import.meta.url), 'utf8');
const UNPACKERS: Record<string, { stderr: string[] }> = JSON.parse(recording('programs/unpackers.json'));

const unpacker = (name: string): Sample => ({ origin: `unpackers.json: ${name}`, lines: UNPACKERS[name]!.stderr });

/** Takes the first line of a recording with these words, as the program wrote it. */
function recorded(path: string, words: string): Sample {
  const text = recording(path);
  const texts = path.endsWith('.json') ? text.match(/"(?:[^"\\]|\\.)*"/g)!.map((one) => JSON.parse(one)) : [text];
  const line = texts.flatMap((one: string) => one.split('\n')).find((one) => one.includes(words));
  if (line === undefined) throw new Error(`${path} does not say ${words}`);
  return { origin: `${path}: ${words}`, lines: [line] };
}

const source = (origin: string, line: string): Sample => ({ origin: `${origin}: ${line}`, lines: [line] });
const pbs = (file: string, line: string) => source(`Backup Server 4.2.3, ${file}`, line);
const vma = (line: string) => source('pve-qemu 11.0.0, vma-reader.c', `vma: restore failed - ${line}`);
const storage = (file: string, line: string) => source(`pve-storage 9.1.7, ${file}`, line);
/** The reader of a pipe says this whatever has stopped the writer. */
const cutShort = ({ origin, lines }: Sample): Sample => ({
  origin,
  lines: [...lines, 'tar: Unexpected EOF in archive'],
});

const CHUNK = 'reading file "/mnt/datastore/main/.chunks/3f2a/3f2a9c" failed';
const SNAPSHOT = '/mnt/datastore/main/vm/100/2027-01-02T02:00:00Z';

const RESTORES: typeof UNPACKERS = JSON.parse(recording('backup-server-4/restore-errors.json'));
const restores = (names: RegExp): Sample[] =>
  Object.entries(RESTORES).flatMap(([origin, { stderr }]) => (names.test(origin) ? { origin, lines: stderr } : []));
const LVM_ADVICE = thinPoolAdvice({ type: 'lvmthin' }, 'vm-101-disk-0');

const DAMAGED_ARCHIVES = [
  ...restores(/chunk|index|manifest|config/),
  ...['zstd', 'gzip', 'lzop'].flatMap((program) =>
    ['cut short', 'changed in the middle', 'header destroyed', 'empty'].map((how) => unpacker(`${program}, ${how}`)),
  ),
  unpacker('lzop, one byte of the header changed'),
  unpacker('tar, header destroyed'),
  unpacker('tar with gzip, header destroyed'),
  vma('wrong vma extent header chechsum'),
  vma('short vma extent (2031104 < 3801600)'),
  vma('not a vma file - wrong magic number'),
  vma('read short extent (17 bytes)'),
  vma('detected missing cluster 648 for stream drive-scsi0'),
  vma('vma extent error - missing blocks'),
  pbs('api2/reader/mod.rs', `${CHUNK}: No such file or directory (os error 2)`),
  pbs('api2/reader/mod.rs', 'cannot find chunk with digest 3f2a9c'),
  pbs('local_datastore_lru_cache.rs', 'could not fetch object with key 3f2a9c'),
  pbs('remote_chunk_reader.rs', 'Failed to parse chunk 3f2a9c - Data blob has wrong CRC checksum.'),
  pbs('data_blob.rs', 'detected chunk with wrong digest.'),
  pbs('data_blob.rs', 'blob too small (0 bytes).'),
  pbs('data_blob.rs', 'unable to parse raw blob - wrong magic'),
  pbs('dynamic_index.rs', 'read chunk with wrong size (4096 != 1024)'),
  pbs('manifest.rs', "wrong checksum for file 'root.pxar.didx'"),
  pbs('manifest.rs', "wrong size for file 'root.pxar.didx' (4096 != 1024)"),
  pbs('api2/helpers.rs', `open file "${SNAPSHOT}/qemu-server.conf.blob" failed - not found`),
  pbs('fixed_index.rs', `Unable to open fixed index "${SNAPSHOT}/drive-scsi0.img.fidx" - No such file or directory`),
  pbs('fixed_index.rs', `Unable to open fixed index "${SNAPSHOT}/drive-scsi0.img.fidx" - index too small (0)`),
  pbs('dynamic_index.rs', `Unable to open dynamic index "${SNAPSHOT}/root.pxar.didx" - got unknown magic number`),
  pbs('backup_reader.rs', "unable to read dynamic index 'root.pxar.didx' - got unexpected file size"),
];

const OTHER_FAILURES = [
  ...restores(/killed|key/),
  ...Object.keys(UNPACKERS)
    .filter((name) => name.includes('read fails'))
    .map(unpacker),
  ...['zstd, file gone', 'zstd, too little memory', 'unpacker killed', 'unpacker terminated'].map(unpacker),
  cutShort(unpacker('gzip, disk full')),
  cutShort(recorded('pve/failover/failed-replication.json', 'out of space')),
  cutShort(source('glibc, EDQUOT', 'tar: ./x: Cannot write: Disk quota exceeded')),
  cutShort(source('tar 1.34, as recorded for signal 13', 'tar: Child died with signal 9')),
  cutShort(source('the binary of zstd 1.5.4', 'Allocation error : not enough memory')),
  cutShort(source('the binary of lzop 1.04', 'lzop: out of memory')),
  cutShort(source('pve-common, Tools.pm', 'interrupted by unexpected signal')),
  cutShort(source('pve-common, RESTEnvironment.pm', 'received interrupt')),
  cutShort(vma('read failed - Connection timed out')),
  pbs('api2/reader/mod.rs', `${CHUNK}: Permission denied (os error 13)`),
  pbs('api2/reader/mod.rs', `${CHUNK}: Input/output error (os error 5)`),
  pbs('api2/reader/mod.rs', `${CHUNK}: Too many open files (os error 24)`),
  pbs('manifest.rs', 'missing key - manifest was created with key 12:34'),
];

const FAILED_POOLS = [
  recorded('pve/pools/pool-suspended.json', 'currently suspended'),
  recorded('pve/pools/pool-cannot-be-imported.json', 'no such pool available'),
  recorded('pve/pools/pool-cannot-be-imported.json', 'I/O error'),
  source('OpenZFS, zpool_main.c', "The pool can be imported, use 'zpool import -f' to import the pool."),
];

const MISSING_DISKS = [
  recorded('node/calls/receives/none.json', 'dataset does not exist'),
  storage('Plugin.pm', "volume 'local:100/vm-100-disk-0.raw' does not exist"),
  storage('LvmThinPlugin.pm', 'no such logical volume pve/vm-100-disk-0'),
  storage('ZFSPoolPlugin.pm', "timeout: no zvol device link for 'vm-100-disk-0' found after 300 sec."),
];

const says = (pattern: RegExp) => (lines: readonly string[]) => lines.some((line) => pattern.test(line));
const pbsLog = (lines: readonly string[]) => readPbsLog(lines.map((t) => ({ t })));
const wholeLog = (path: string): Sample => ({
  origin: path,
  lines: [...recording(path).matchAll(/"t": ?("(?:[^"\\]|\\.)*")/g)].map(([, line]) => JSON.parse(line!)),
});

type Decision = [name: string, decide: (lines: readonly string[]) => boolean, yes: Sample[], no: Sample[]];

// biome-ignore format: one sample on each line
const DECISIONS: Decision[] = [
  ['a restore has met a damaged backup', blamesArchive, DAMAGED_ARCHIVES, OTHER_FAILURES],
  ['a verification has found damage', says(FOUND_DAMAGE), [
    recorded('backup-server/tasks.json', 'verification failed'),
  ], [
    pbs('server/verify_job.rs', 'verification failed - job aborted'),
  ]],
  ['its log names damaged backups', (lines) => pbsLog(lines).hasDamage && pbsLog(lines).damaged.length > 0, [
    wholeLog('backup-server/log-verify-corrupt.json'),
    wholeLog('backup-server/log-verify-crashed-backup.json'),
  ], [
    wholeLog('backup-server/log-gc-missing-chunk.json'),
  ]],
  ['a backup has failed before any chunk was read', (lines) => pbsLog(lines).withoutManifest.length > 0, [
    wholeLog('backup-server/log-verify-crashed-backup.json'),
    wholeLog('backup-server-4/log-verify-after-crash.json'),
    wholeLog('backup-server-4/log-verify-corrupt-manifest.json'),
  ], [
    wholeLog('backup-server/log-verify-corrupt.json'),
    wholeLog('backup-server-4/log-verify-during-upload.json'),
  ]],
  ['garbage collection misses a chunk of a backup', (lines) => pbsLog(lines).missingChunks.length > 0 && pbsLog(lines).withMissingChunks.length > 0, [
    wholeLog('backup-server/log-gc-missing-chunk.json'),
  ], [
    wholeLog('backup-server/log-verify-crashed-backup.json'),
  ]],
  ['a backup lacks a file', ([line]) => skippedFileIn(line!) !== undefined, [
    pbs('pxar/create.rs', 'failed to open file: "secrets": access denied'),
    pbs('pxar/create.rs', 'warning: stale file handle encountered while reading: "srv/data"'),
    pbs('pxar/create.rs', 'warning: file size shrunk while reading: "var/log/a", file will be padded with zeros!'),
    pbs('pxar/create.rs', 'warning: file size increased while reading: "var/log/a", file will be truncated!'),
  ], [
    pbs('pxar/create.rs', 'warning: file vanished while reading: "tmp/a"'),
  ]],
  ['a pool has failed', says(FAILED_POOL_ERROR), FAILED_POOLS, [
    storage('ZFSPoolPlugin.pm', "could not activate storage 'tank', command 'zfs mount -a' failed: got timeout"),
  ]],
  ['a pool has no damaged data', ([line]) => parseDataErrors(line!.replace('errors: ', '')) === 0, [
    recorded('programs/zfs/scrub.txt', 'No known data errors'),
  ], [
    recorded('systems/zfs/data-errors.json', 'data errors, use'),
  ]],
  ['a pool counts damaged files', ([line]) => (parseDataErrors(line!.replace('errors: ', '')) ?? 0) > 0, [
    recorded('systems/zfs/data-errors.json', 'data errors, use'),
    recorded('programs/zfs/pool-permanent-errors.txt', 'Permanent errors'),
  ], []],
  ['a scrub has left errors', ([line]) => parseScrub(line!.replace(/^ *scan: /, ''))!.errors > 0, [
    recorded('systems/zfs/data-errors.json', 'scrub repaired'),
  ], [
    recorded('systems/zfs/healthy-scrubbed.json', 'scrub repaired'),
  ]],
  ['an event of ZFS means trouble', ([line]) => TROUBLE_CLASSES.test(line!.replace(/^ *class: /, '')),
    ['data', 'delay', 'deadman', 'authentication', 'io_failure', 'log_replay', 'vdev.corrupt_data', 'vdev.no_replicas', 'vdev.bad_label', 'vdev.too_small'].map((name) => source('OpenZFS, sys/fm/fs/zfs.h', name)), [
    recorded('systems/zfs/zed-checksum.txt', 'class: scrub_finish'),
  ]],
  ['a disk is missing', says(MISSING_VOLUME_ERROR), MISSING_DISKS, [
    storage('NFSPlugin.pm', "unable to activate storage 'nas' - directory '/mnt/pve/nas' does not exist"),
  ]],
];

describe.each(DECISIONS)('%s', (_, decide, yes, no) => {
  const rows = [...yes.map((one) => ({ ...one, is: true })), ...no.map((one) => ({ ...one, is: false }))];
  test.each(rows.map(({ is, origin, lines }) => [is, origin, lines] as const))('%s by %s', (is, _origin, lines) => {
    expect(decide(lines)).toBe(is);
    expect(decide([...lines, ...LVM_ADVICE])).toBe(is);
  });
});

/** Splits a pattern into its innermost alternatives. */
const wordingsOf = ({ source }: RegExp): string[] =>
  source.match(/(?<=^|(?<!\\)[|(])(?![?])(?:\\.|[^|()\\])+(?=$|[|)])/g) ?? [];

test.each([
  ...BAD_INPUT.map((pattern) => [pattern, DAMAGED_ARCHIVES] as const),
  ...OTHER_CAUSES.map((pattern) => [pattern, OTHER_FAILURES] as const),
  [FAILED_POOL_ERROR, FAILED_POOLS] as const,
  [MISSING_VOLUME_ERROR, MISSING_DISKS] as const,
])('each wording in %s has a sample', (pattern, samples) => {
  const matched = samples.flatMap(({ lines }) => lines).filter((line) => pattern.test(line));
  const wordings = wordingsOf(pattern);
  expect(wordings).not.toEqual([]);
  expect(wordings.filter((words) => !matched.some((line) => new RegExp(words, pattern.flags).test(line)))).toEqual([]);
});
