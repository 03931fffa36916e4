import { withPackage } from '../../../runtime/optional-package.ts';
import type { SharedBuilds } from '../system-kind.ts';

/** `SystemKind.shareBuilds` for containers. Loads Testcontainers only when it is called. */
export async function shareBuilds(): Promise<SharedBuilds> {
  const { shareImages } = await withPackage('testcontainers', 'containers need', () => import('./shared-images.ts'));
  return shareImages();
}
