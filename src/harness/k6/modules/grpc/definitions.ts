// The descriptions of services that a script loads. A thread reads each once, for all its users.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import type { Clock } from '../../../../runtime/clock.ts';
import { shortPath } from '../../../../runtime/folders.ts';
import { onDemand } from '../../../../runtime/on-demand.ts';
import type { GrpcChannel } from '../../../workloads/grpc/channel.ts';
import { servicesOfDescriptors } from '../../../workloads/grpc/protobuf-descriptors.ts';
import { readProtoSync } from '../../../workloads/grpc/protobuf-files.ts';
import type { Services } from '../../../workloads/grpc/protobuf-schema.ts';
import { describeService, listServices } from '../../../workloads/grpc/reflection.ts';
import type { SharedState } from '../../shared-state.ts';

const loaded = new Map<string, Services>();
const reflected = new Map<string, Promise<Services>>();

/** Reads a .proto file. Its path begins in one of the import paths, and those in the folder of the script. */
export function loadProto({ files, dataFiles }: SharedState, importPaths: readonly string[], name: string): Services {
  const folders = [...importPaths, '.'].map((path) => resolve(files.folderOf(), path));
  return remember([...folders, name].join('\0'), () => {
    const path = folders.map((folder) => resolve(folder, name)).find(existsSync);
    if (path === undefined)
      throw new Error(
        `there is no file ${name} in ${folders.map((folder) => shortPath(folder) || '.').join(' or ')}; correct the import paths or the file name in client.load()`,
      );
    const proto = readProtoSync(path, folders);
    // Agents get the files that were opened.
    for (const file of proto.files) dataFiles.open(file, 'b', folders);
    return proto.services;
  });
}

export function loadProtoset({ files, dataFiles }: SharedState, name: string): Services {
  const folder = files.folderOf();
  return remember(resolve(folder, name), () => {
    const bytes = new Uint8Array(dataFiles.open(name, 'b', [folder]) as ArrayBuffer);
    return servicesOfDescriptors(fromBinary(FileDescriptorSetSchema, bytes).file);
  });
}

export function loadHealthService(): Services {
  return remember(
    'health',
    () => readProtoSync(onDemand<{ readonly protoPath: string }>('grpc-health-check')().protoPath, []).services,
  );
}

/** Asks a server for all its services. After a failure, the next user asks again. */
export function reflect(channel: GrpcChannel, clock: Clock): Promise<Services> {
  const ask = async (): Promise<Services> => {
    const all = await Promise.all((await listServices(channel, clock)).map((name) => describeService(channel, clock, name)));
    return new Map(all.flatMap((each) => [...each]));
  };
  const services = reflected.get(channel.endpoint) ?? ask();
  reflected.set(channel.endpoint, services);
  services.catch(() => reflected.delete(channel.endpoint));
  return services;
}

function remember(key: string, read: () => Services): Services {
  const services = loaded.get(key) ?? read();
  loaded.set(key, services);
  return services;
}
