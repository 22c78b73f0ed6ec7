namespace Synod.Storage.Identity;

/// <summary>This node must not use the data directory. The message is one line for the operator.</summary>
public sealed class DirectoryRefusedException(string message) : Exception(message)
{
    /// <summary>Whether data is lost. Other reasons, such as a wrong path, leave the directory intact.</summary>
    public bool IsDamage { get; init; }

    /// <summary>Whether the damage is that the keys went back in time, as in an old copy of the disk.</summary>
    public bool IsOldCopy { get; init; }
}
