using Synod.Storage.Format;

namespace Synod.Storage.Values;

internal enum ValueFileState
{
    Durable,
    Appending,
    Finishing,
    Failed,
}

/// <summary>A file with only the bytes of values. It gets its name when it is synced, and never changes.</summary>
internal sealed class ValueFile(uint number)
{
    private const string Prefix = "values-";
    private const string MarkPrefix = "values-damaged-";

    public uint Number => number;

    /// <summary>The length in bytes; 0 for a file that no readable snapshot names.</summary>
    public int Length { get; set; }

    /// <summary>The CRC-32C of the whole file.</summary>
    public uint Checksum { get; set; }

    public ValueFileState State { get; set; }

    /// <summary>The number of states in memory that have values in the file.</summary>
    public int Users { get; set; }

    /// <summary>Whether a part of the file may be damaged, so that its values must move to another one.</summary>
    public bool IsSuspect { get; set; }

    /// <summary>Whether a value has failed a read. A suspect file can also be damaged only in unused bytes.</summary>
    public bool HasDamagedValue { get; private set; }

    /// <summary>Whether an empty file beside this one makes a start verify its values.</summary>
    public bool IsMarked { get; set; }

    /// <summary>Whether the start has taken a snapshot in spite of damage in this file.</summary>
    public bool WasDamagedAtStart { get; set; }

    public void NoteDamagedValue()
    {
        HasDamagedValue = true;
        IsSuspect = true;
    }

    public static string NameOf(uint number) => NumberedName.Of(Prefix, number);

    public static string MarkOf(uint number) => NumberedName.Of(MarkPrefix, number);

    /// <summary>Reads the name of a file or of its mark.</summary>
    public static bool TryParse(string name, out uint number, out bool isMark)
    {
        isMark = NumberedName.TryParse(MarkPrefix, name, out var found);
        var isOne = (isMark || NumberedName.TryParse(Prefix, name, out found)) && found < uint.MaxValue;
        number = (uint)found;
        return isOne;
    }
}
