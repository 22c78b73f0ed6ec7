namespace Synod.Registers;

/// <summary>Lets the host prepare the data directory before a payload reaches the disk. The core calls it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStorageGate
{
    /// <summary>Whether the records of the journal must wait. The host gives the core a turn when this ends.</summary>
    bool IsClosed { get; }

    /// <summary>Gets each payload before it is stored, and each stored one at the start.</summary>
    void Inspect(ReadOnlySpan<byte> payload);
}
