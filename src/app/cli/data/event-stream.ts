export interface StreamEvent {
  readonly name: string;
  readonly data: string;
}

/**
 * Parses the subset of `text/event-stream` that gateways send, skipping keepalive comments.
 * Source: HTML, 9.2.6 "Interpreting an event stream".
 */
export async function* parseEvents(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<StreamEvent, void, void> {
  const decoder = new TextDecoder();
  let rest = '';
  let name = '';
  let data: string[] = [];
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      if (line === '') {
        if (name !== '') yield { name, data: data.join('\n') };
        [name, data] = ['', []];
      } else if (line.startsWith('event: ')) name = line.slice('event: '.length);
      else if (line.startsWith('data: ')) data.push(line.slice('data: '.length));
    }
  }
}
