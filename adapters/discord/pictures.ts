import { type DrawPicture, pictureFileName } from '../../src/core/chat/picture.ts';
import { ATTACHMENT_ALT_MAX, EMBED_DESCRIPTION_MAX } from './limits.ts';
import type { DiscordLog } from './log.ts';
import { escapeForDiscordWithin, unformattedText } from './markdown.ts';
import type { DiscordMessageBody } from './render.ts';

/** Draws the picture of a message and attaches it. Where it cannot be drawn, its description is shown instead. */
export async function drawAndAttachPicture(
  body: DiscordMessageBody,
  draw: DrawPicture | undefined,
  log: DiscordLog,
): Promise<DiscordMessageBody> {
  if (!body.picture) return body;
  const png = await draw?.(body.picture).catch((error: unknown) => {
    log({ level: 'warn', says: 'a picture was not drawn, its words are shown', reason: String(error) });
    return undefined;
  });
  return withPicture(body, png);
}

/**
 * The picture stands at the end of the embed. Discord reads its description aloud from the image of the embed, and from the
 * attachment where the embed is missing. Without `png` the description ends the text.
 */
export function withPicture(
  { picture, ...body }: DiscordMessageBody,
  png: ArrayLike<number> | undefined,
): DiscordMessageBody {
  if (!picture) return body;
  if (!png) return withAltText(body, picture.alt);
  const [embed, ...others] = body.embeds;
  const { attachments = [], files = [] } = body;
  const name = pictureFileName(picture);
  const description = unformattedText(picture.alt, ATTACHMENT_ALT_MAX);
  const image = { url: `attachment://${name}`, description };
  return {
    ...body,
    embeds: embed ? [{ ...embed, image }, ...others] : [],
    attachments: [...attachments, { id: String(files.length), filename: name, description }],
    files: [...files, { name, type: 'image/png', text: new Uint8Array(png) }],
  };
}

function withAltText(body: DiscordMessageBody, alt: string): DiscordMessageBody {
  const [embed, ...others] = body.embeds;
  if (!embed) return body;
  const { description = '' } = embed;
  const room = EMBED_DESCRIPTION_MAX - description.length - '\n-# '.length;
  const lines: string[] = [];
  if (description) lines.push(description);
  if (room > 0) lines.push(`-# ${escapeForDiscordWithin(alt, room)}`);
  return { ...body, embeds: [{ ...embed, description: lines.join('\n') }, ...others] };
}
