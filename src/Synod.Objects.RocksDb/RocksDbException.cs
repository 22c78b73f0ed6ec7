using Synod.Contracts;

namespace Synod.Objects.RocksDb;

/// <summary>RocksDB reports an error other than damage. A lack of disk space or descriptors is temporary.</summary>
/// <param name="message">The text of RocksDB's status.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RocksDbException(string message) : StateStorageException(message, IsShortage(message))
{
    // RocksDB's C interface has no error codes, but its texts quote the C library.
    private static readonly string[] Shortages = ["No space left on device", "quota exceeded", "Too many open files"];

    private static bool IsShortage(string message) =>
        Shortages.Any(text => message.Contains(text, StringComparison.OrdinalIgnoreCase));
}
