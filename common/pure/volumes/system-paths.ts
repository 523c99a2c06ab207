/** Paths that every node has, and that hold no data of the service. */
const systemPath =
  /^\/(?:$|(?:proc|sys|run|var\/run|(?:usr\/)?lib\/modules|var\/lib\/docker)(?:\/|$)|dev\/(?:null|zero|u?random|shm|log|kmsg|net\/tun|fuse)$|dev$|etc\/(?:localtime|timezone)$)|\.sock$/;
/** Removable disks and single volumes of the engine, which lie below such paths. */
const dataPath = /^\/(?:run\/media|var\/lib\/docker\/volumes)\/./;
/** Paths that are the system's if a service only reads them. */
const readSystemPath =
  /^\/(?:(?:usr|bin|sbin|lib|lib64|var\/log|etc\/ssl\/certs)(?:\/|$)|etc(?:\/(?:hosts|hostname|passwd|group|machine-id|os-release|resolv\.conf))?$)/;

/** True for a host path whose mount gives a service no data of its own. */
export function holdsNoData(path: string, isReadOnly: boolean): boolean {
  if (dataPath.test(path)) return false;
  return systemPath.test(path) || (isReadOnly && readSystemPath.test(path));
}

/** Devices, and directories that hold the system's files or the engine's. */
const hostOwnedPath = /^\/(?:(?:dev|boot)(?:\/|$)|(?:tmp|var|var\/lib|var\/tmp)$)|\.socket$/;
/** Where software that is installed by hand keeps its data. */
const localPath = /^\/usr\/(?:local|share|src)\/./;

/** True for a host path that is no service's data, even if a service may write to it. */
export function belongsToSystem(path: string): boolean {
  return hostOwnedPath.test(path) || holdsNoData(path, !localPath.test(path));
}
