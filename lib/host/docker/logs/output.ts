import type Docker from "dockerode";

/** Size of the header before each frame of a container's output. Its last four bytes are the frame's length. */
const FRAME_HEADER = 8;

/**
 * Returns the output of a container without a terminal, including standard error.
 * @param tail number of last lines to return; all if absent
 */
export async function outputOf(container: Docker.Container, tail?: number): Promise<string> {
  const output = await container.logs({ stdout: true, stderr: true, ...(tail !== undefined && { tail }) });
  const pieces: Buffer[] = [];
  for await (const frames of framesOf([output])) pieces.push(...frames);
  return Buffer.concat(pieces).toString();
}

/** Yields the output frames of a container without a terminal, including standard error. */
export async function* framesOf(
  stream: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<readonly Buffer[]> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of stream) {
    rest = Buffer.concat([rest, chunk]);
    const frames: Buffer[] = [];
    while (rest.length >= FRAME_HEADER) {
      const end = FRAME_HEADER + rest.readUInt32BE(FRAME_HEADER - 4);
      if (end > rest.length) break;
      frames.push(rest.subarray(FRAME_HEADER, end));
      rest = rest.subarray(end);
    }
    yield frames;
  }
}
