using Synod.KeyValue.Access;

namespace Synod.Api.Console.Data;

/// <summary>The registers that a user may see.</summary>
internal sealed class ReadableRegisters(Rights rights)
{
    /// <summary>
    /// The registers of Redis's databases 1 to 15 begin with this byte. A permission means the key behind their mark,
    /// so their own names must not be compared with it.
    /// </summary>
    private const byte FirstOfMark = 0xFF;

    public bool Contains(ReadOnlySpan<byte> name) =>
        rights.MayReadAll || (name is not [FirstOfMark, ..] && rights.MayRead(name));

    /// <summary>The first readable name that is not before another one; null if there is none.</summary>
    public byte[]? FirstFrom(byte[] name) => Contains(name)
        ? name
        : rights.ReadableKeys.Parts.Select(static part => part.First)
            .FirstOrDefault(first => first.AsSpan().SequenceCompareTo(name) > 0 && Contains(first));
}
