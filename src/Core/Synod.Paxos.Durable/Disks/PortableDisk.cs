using Microsoft.Win32.SafeHandles;
using Synod.Primitives;

namespace Synod.Storage.Disks;

/// <summary>The disk of Windows (FlushFileBuffers) and macOS (F_FULLFSYNC).</summary>
internal sealed class PortableDisk(string directory) : FileDisk(directory)
{
    internal override SafeFileHandle OpenFile(string path, bool create)
    {
        var handle = HeldFiles.Retry(() => File.OpenHandle(
            path, create ? FileMode.Create : FileMode.Open, FileAccess.ReadWrite,
            FileShare.ReadWrite | FileShare.Delete));
        if (create && !OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(handle, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
        return handle;
    }

    internal override void SyncData(SafeFileHandle handle) => FileSync.Run(handle);
}
