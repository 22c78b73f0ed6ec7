namespace Synod.Hosting.Backup;

/// <summary>A backup cannot be written, read or restored. The message is one line for the operator.</summary>
public sealed class BackupException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether the backup has given way to writes, because its destination took it too slowly.</summary>
    public bool WasTooSlow { get; internal init; } = cause is BackupException { WasTooSlow: true };
}
