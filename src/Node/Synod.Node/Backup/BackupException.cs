namespace Synod.Hosting.Backup;

/// <summary>A backup cannot be written, read or restored. The message is one line for the operator.</summary>
public sealed class BackupException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>A reader recognizes this failure by its text, which the last release also sends.</summary>
    internal const string TooSlowText = "the backup was read too slowly";

    /// <summary>Whether the backup has given way to writes, because its destination took it too slowly.</summary>
    public bool WasTooSlow { get; internal init; } = cause is BackupException { WasTooSlow: true };

    /// <summary>Whether the backup has begun and broken off, so that another attempt can succeed.</summary>
    internal bool WasInterrupted { get; init; }
}
