import type { DescMessage, Registry } from '@bufbuild/protobuf';

export interface MessageType {
  readonly message: DescMessage;
  /** All types of the same files. A google.protobuf.Any contains one of them. */
  readonly types: Registry;
}

export interface Method {
  readonly name: string;
  readonly request: MessageType;
  readonly reply: MessageType;
  readonly requestStream: boolean;
  readonly replyStream: boolean;
}

/** Services by full name, with methods by name. */
export type Services = ReadonlyMap<string, ReadonlyMap<string, Method>>;

/** Converts 'some_name' to 'someName'. */
export function jsonNameOf(name: string): string {
  return name.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase());
}

export function servicesOf(types: Registry): Services {
  const services = [...types].filter((type) => type.kind === 'service');
  return new Map(
    services.map(({ typeName, methods }) => [
      typeName,
      new Map(
        methods.map(({ name, input, output, proto }): [string, Method] => [
          name,
          {
            name,
            request: { message: input, types },
            reply: { message: output, types },
            requestStream: proto.clientStreaming,
            replyStream: proto.serverStreaming,
          },
        ]),
      ),
    ]),
  );
}
