import { createHash } from 'node:crypto';
import { forgetOldest } from '../../src/core/basics/forget-oldest.ts';
import { type Card, type CardFile, withoutPlanFile } from '../../src/core/chat/card.ts';
import type { PostedMessage } from '../../src/core/chat/chat.ts';
import { Failed, fail, plainFailure } from '../../src/core/failure.ts';
import type { SlackApi } from './api.ts';
import { httpPost } from './http-post.ts';
import { redactedReason, type SlackLog } from './log.ts';

const MAX_TRIES = 3;
const PAUSE_MS = 1_000;
const TIMEOUT_MS = 30_000;
const MAX_MESSAGES = 1_000;

export type AttachFiles = (posted: PostedMessage, card: Card) => Promise<void>;

/**
 * Puts the files of a card into its thread, since Slack attaches none to a message with blocks. Never throws: the card
 * stands, and where its files cannot, the thread says why, and a plan is edited so that it no longer names its file.
 */
export function createFileAttacher(
  api: SlackApi,
  log: SlackLog,
  edit: (posted: PostedMessage, card: Card) => Promise<void>,
): AttachFiles {
  /** A hash of the files of each message, so that an edit of the card alone does not attach them again. */
  const attached = new Map<string, { readonly hash: string; readonly hasArrived: Promise<boolean> }>();

  return async (posted, card) => {
    const { files = [] } = card;
    if (files.length === 0) return;
    const message = `${posted.channel} ${posted.message}`;
    const hash = createHash('sha256').update(JSON.stringify(files)).digest('hex');
    let upload = attached.get(message);
    if (upload?.hash !== hash) upload = { hash, hasArrived: shareInThread(api, log, posted, files) };
    attached.set(message, upload);
    forgetOldest(attached, MAX_MESSAGES);
    if ((await upload.hasArrived) || !card.wholePlan) return;
    await edit(posted, withoutPlanFile(card)).catch((error: unknown) =>
      log({ level: 'warn', says: 'a card still names its missing file', reason: redactedReason(error) }),
    );
  };
}

/** Resolves whether the files have arrived. */
async function shareInThread(
  api: SlackApi,
  log: SlackLog,
  posted: PostedMessage,
  files: readonly CardFile[],
): Promise<boolean> {
  const thread = { channel: posted.channel, thread_ts: posted.thread ?? posted.message };
  try {
    const ids = await Promise.all(files.map((file) => uploadSlackFile(api, file)));
    // This call is not repeated: after a lost answer the files may be there.
    await api.callWithRateLimit('files.completeUploadExternal', {
      files: files.map(({ name }, index) => ({ id: ids[index], title: name })),
      channel_id: thread.channel,
      thread_ts: thread.thread_ts,
    });
    return true;
  } catch (error) {
    log({ level: 'warn', says: 'the files of a message were not attached', reason: redactedReason(error) });
    const { why, next } =
      error instanceof Failed ? plainFailure(error.failure) : { why: redactedReason(error), next: 'ask again' };
    const text = `Files are MISSING here: ${files.map(({ name }) => name).join(', ')}. ${why}. Next: ${next}`;
    const blocks = [{ type: 'section', text: { type: 'plain_text', text, emoji: false } }];
    await api
      .callWithRateLimit('chat.postMessage', { ...thread, text, blocks, parse: 'none' })
      .catch((postError: unknown) =>
        log({ level: 'warn', says: 'nor could its thread say so', reason: redactedReason(postError) }),
      );
    return false;
  }
}

/** An upload can be repeated safely: it is shared with nobody yet, so nobody sees a second copy. */
async function withRetries<T>(api: SlackApi, work: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await work();
    } catch (error) {
      if (tries === MAX_TRIES || !(error instanceof Failed) || error.failure.kind !== 'unavailable') throw error;
      await api.wait(PAUSE_MS * tries);
    }
  }
}

/** Uploads a file, and returns its id. `alt` is the description of an image. */
export const uploadSlackFile = (api: SlackApi, file: Upload): Promise<string> =>
  withRetries(api, () => uploadOnce(api, file));

type Upload = Omit<CardFile, 'text'> & { readonly text: string | Uint8Array; readonly alt?: string };

async function uploadOnce(api: SlackApi, { name, type, text, alt }: Upload): Promise<string> {
  const bytes = Buffer.from(text);
  const target = await api.callWithRateLimit<{ upload_url: string; file_id: string }>('files.getUploadURLExternal', {
    filename: name,
    length: bytes.length,
    alt_txt: alt || undefined,
  });
  const failUpload = (why: string, error?: unknown) =>
    fail('unavailable', { what: 'A file was not uploaded', why, next: 'ask again later' }, error);
  const response = await httpPost(target.upload_url, {
    headers: { 'content-type': type },
    body: bytes,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch((error: unknown) => failUpload(`Slack did not take the file (${redactedReason(error)})`, error));
  if (!response.ok) return failUpload(`Slack answered HTTP ${response.status}`);
  return target.file_id;
}
