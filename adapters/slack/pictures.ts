import { createHash } from 'node:crypto';
import { forgetOldest } from '../../src/core/basics/forget-oldest.ts';
import type { Card } from '../../src/core/chat/card.ts';
import type { PostedMessage } from '../../src/core/chat/chat.ts';
import { type DrawPicture, type Picture, pictureFileName } from '../../src/core/chat/picture.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { type SlackApi, slackErrorCode } from './api.ts';
import { slackRefusal } from './error-codes.ts';
import { uploadSlackFile } from './files.ts';
import { ALT_MAX } from './limits.ts';
import { redactedReason, type SlackLog } from './log.ts';
import { renderCard, type SlackMessageBody } from './render.ts';

/** A file can be shown only some seconds after its upload: until then Slack refuses the message (`invalid slack file`). */
const PAUSES_MS = [500, 1_000, 2_000, 4_000, 8_000];
const MAX_REMEMBERED = 500;

interface UploadedFile {
  readonly id: string;
  /** Whether messages may show it yet. */
  usable: boolean;
}

/** Uploads the pictures of cards as files, which an image block can then show. */
export class SlackPictures {
  readonly #api: SlackApi;
  readonly #log: SlackLog;
  readonly #draw: DrawPicture | undefined;
  /** Both of these are by the hash of a picture. */
  readonly #uploads = new Map<string, Promise<UploadedFile>>();
  readonly #uploadedFiles = new Map<string, UploadedFile>();
  /** The newest card of each message, so that a picture that comes late brings back no older card. */
  readonly #newestCards = new Map<string, Card>();

  constructor(api: SlackApi, log: SlackLog, draw: DrawPicture | undefined) {
    this.#api = api;
    this.#log = log;
    this.#draw = draw;
  }

  /** The id of the picture's file, if it can be shown by now. */
  fileOf(picture: Picture): string | undefined {
    const file = this.#uploadedFiles.get(hashOf(picture));
    return file?.usable ? file.id : undefined;
  }

  markRefused(picture: Picture): void {
    const file = this.#uploadedFiles.get(hashOf(picture));
    if (file) file.usable = false;
  }

  /** Edits the picture into its card as soon as Slack can show it. Never throws. */
  async show(
    posted: PostedMessage,
    card: Card,
    update: (posted: PostedMessage, card: Card) => Promise<void>,
  ): Promise<void> {
    const message = `${posted.channel} ${posted.message}`;
    this.#newestCards.delete(message);
    this.#newestCards.set(message, card);
    forgetOldest(this.#newestCards, MAX_REMEMBERED);
    const { picture } = card;
    if (!picture || !this.#draw || this.fileOf(picture) !== undefined) return;
    try {
      const file = await this.#uploadOnce(picture, this.#draw);
      for (const pauseMs of PAUSES_MS) {
        await this.#api.wait(pauseMs);
        if (this.#newestCards.get(message) !== card) return;
        file.usable = true;
        await update(posted, card);
        if (file.usable) return;
      }
      this.#log({ level: 'warn', says: 'Slack does not show a picture, its words are shown' });
    } catch (error) {
      this.#giveUp(error);
    }
  }

  /**
   * A private answer cannot be edited, so it waits for its picture. Returns false where nothing was sent; the
   * caller then sends the card with the picture's description.
   */
  async sendWithPicture(card: Card, send: (message: SlackMessageBody) => Promise<unknown>): Promise<boolean> {
    const { picture } = card;
    if (!picture || !this.#draw) return false;
    const file = await this.#uploadOnce(picture, this.#draw).catch((error: unknown) => this.#giveUp(error));
    if (!file) return false;
    for (const pauseMs of PAUSES_MS.slice(0, -1)) {
      await this.#api.wait(pauseMs);
      try {
        await send(renderCard(card, file.id));
        return true;
      } catch (error) {
        const code = slackErrorCode(error);
        // Without a refusal nobody knows whether it arrived, and a second one might show it twice.
        if (code === undefined) throw error;
        if (!slackRefusal(code)?.isAboutBlocks) return this.#giveUp(error);
      }
    }
    return this.#giveUp(new Error('Slack refused the file'));
  }

  #giveUp(error: unknown): false {
    this.#log({ level: 'warn', says: 'a picture was not shown, its words are', reason: redactedReason(error) });
    return false;
  }

  #uploadOnce(picture: Picture, draw: DrawPicture): Promise<UploadedFile> {
    const hash = hashOf(picture);
    const earlier = this.#uploads.get(hash);
    if (earlier) return earlier;
    const uploading = this.#upload(picture, draw).then((file) => {
      this.#uploadedFiles.set(hash, file);
      return file;
    });
    this.#uploads.set(hash, uploading);
    uploading.catch(() => this.#uploads.delete(hash));
    forgetOldest(this.#uploads, MAX_REMEMBERED);
    forgetOldest(this.#uploadedFiles, MAX_REMEMBERED);
    return uploading;
  }

  /** The file is shared with nobody; people see it only as part of the message. */
  async #upload(picture: Picture, draw: DrawPicture): Promise<UploadedFile> {
    const name = pictureFileName(picture);
    const alt = truncate(visibleLine(picture.alt), ALT_MAX);
    const id = await uploadSlackFile(this.#api, { name, type: 'image/png', text: await draw(picture), alt });
    await this.#api.callWithRateLimit('files.completeUploadExternal', { files: [{ id, title: name }] });
    return { id, usable: false };
  }
}

const hashOf = (picture: Picture): string => createHash('sha256').update(JSON.stringify(picture)).digest('hex');
