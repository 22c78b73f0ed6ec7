using Synod.Contracts;
using Synod.Primitives;

namespace Synod.Objects.RocksDb;

/// <summary>
/// RocksDB reports an error other than damage. A lack of disk space or descriptors is temporary, and so is a file that
/// another program holds on Windows.
/// </summary>
internal sealed class RocksDbException : StateStorageException
{
    // RocksDB's C interface has no error codes, but its texts quote the C library. The last text is that of musl.
    private static readonly string[] Shortages =
        ["No space left on device", "quota exceeded", "Too many open files", "No file descriptors available"];

    // Only the build for Windows has these texts. The reason after them is in the language of the user.
    private static readonly string[] Refusals = ["Failed to rename:", "Failed to create lock file:"];

    /// <summary>Classifies an error by its text.</summary>
    /// <param name="message">The text of RocksDB's status.</param>
    public RocksDbException(string message)
        : base(message, HasAny(message, Shortages) || HasAny(message, Refusals))
    {
        if (HasAny(message, Refusals))
        {
            HResult = HeldFiles.WindowsSharingViolation;
        }
    }

    private static bool HasAny(string message, string[] texts) =>
        texts.Any(text => message.Contains(text, StringComparison.OrdinalIgnoreCase));
}
