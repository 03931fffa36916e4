# Writes one file in each way that programs have, into the current folder. Node has few of these calls.
# Each file ends up as NEW. Then the program says "ready", and waits to be killed.
import ctypes, mmap, os, sys

OLD, NEW = b'o' * 8192, b'n' * 8192
libc = ctypes.CDLL(None, use_errno=True)
long = ctypes.c_int64

def written(name, data=NEW, flags=0):
    fd = os.open(name, os.O_RDWR | os.O_CREAT | flags, 0o644)
    assert os.write(fd, data) == len(data)
    return fd

def old(name):
    fd = written(name, OLD)
    os.fsync(fd)
    return fd

def mapped(name):
    memory = mmap.mmap(old(name), len(NEW))
    memory[:] = NEW
    return memory

os.fsync(written('fsync'))
os.fdatasync(written('fdatasync'))
written('O_SYNC', flags=os.O_SYNC)
written('O_DSYNC', flags=os.O_DSYNC)
os.pwritev(written('RWF_DSYNC', b''), [NEW], 0, os.RWF_DSYNC)
aligned = mmap.mmap(-1, len(NEW))
aligned[:] = NEW
written('O_DIRECT', aligned, os.O_DIRECT)
written('fsync of another descriptor')
os.fsync(os.open('fsync of another descriptor', os.O_RDONLY))
written('first name')
os.link('first name', 'fsync of a hard link')
os.fsync(os.open('fsync of a hard link', os.O_RDONLY))
os.unlink('first name')
os.makedirs('new/folders')
os.fsync(written('new/folders/fsync'))
os.fsync(written('early name'))
os.rename('early name', 'renamed after fsync')
os.symlink('fsync', 'symbolic link')

maps = [mapped('msync'), mapped('mmap and fsync'), mapped('mmap alone')]
maps[0].flush()
os.fsync(os.open('mmap and fsync', os.O_RDONLY))

old('renamed over')
os.close(written('temporary'))
os.rename('temporary', 'renamed over')
os.close(old('emptied and closed'))
os.close(written('emptied and closed', flags=os.O_TRUNC))

fd = written('fallocate and fdatasync', b'')
os.posix_fallocate(fd, 0, len(NEW))
os.write(fd, NEW)
os.fdatasync(fd)
fd = written('hole filled', b'')
os.pwrite(fd, NEW[4096:], 4096)
os.fsync(fd)
os.pwrite(fd, NEW[:4096], 0)
os.fdatasync(fd)
fd = written('copy_file_range and fsync', b'')
assert os.copy_file_range(os.open('fsync', os.O_RDONLY), fd, len(NEW)) == len(NEW)
os.fsync(fd)

os.close(written('closed'))
os.pwrite(old('overwritten'), NEW, 0)
os.close(written('new name'))
os.rename('new name', 'renamed to a free name')
fd = written('fallocate alone', b'')
os.posix_fallocate(fd, 0, len(NEW))
os.write(fd, NEW)
# Waits for the pages, but promises nothing: neither their places nor the disk's cache are written.
assert libc.sync_file_range(written('sync_file_range'), long(0), long(0), 7) == 0

# On ext4, this commits the journal, which also happens every 5 s.
os.fsync(written('.commit'))
print('ready', flush=True)
sys.stdin.read()
