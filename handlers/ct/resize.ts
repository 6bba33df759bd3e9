import { resizeContainer } from '../guest/resize/command.ts';

export const ctResize = resizeContainer;
