namespace Synod.Node.Backup;

/// <summary>A store cannot be read now, but a later attempt can succeed.</summary>
#pragma warning disable CA1064 // It never leaves a backup.
internal sealed class StoreBusyException(string message) : Exception(message);
#pragma warning restore CA1064
