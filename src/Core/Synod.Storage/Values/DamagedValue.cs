using System.Globalization;
using System.Text;
using Synod.Contracts;

namespace Synod.Storage.Values;

/// <summary>Names a value on all replicas. A checksum alone would not do, because two values can share one.</summary>
internal readonly struct ValueName(ReadOnlyMemory<byte> key, long revision, int length, uint checksum)
{
    private const int LoggedKeyBytesMax = 128;

    public ReadOnlyMemory<byte> Key => key;

    /// <summary>The revision of the put.</summary>
    public long Revision => revision;

    public int Length => length;

    /// <summary>The CRC-32C of the value.</summary>
    public uint Checksum => checksum;

    /// <summary>The key and the revision, for a line of the log.</summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Uri.EscapeDataString(Encoding.UTF8.GetString(key.Span[..Math.Min(key.Length, LoggedKeyBytesMax)]))} at "
        + $"revision {revision}");

    public bool Is(in ValueName other) =>
        (revision, length, checksum) == (other.Revision, other.Length, other.Checksum)
        && key.Span.SequenceEqual(other.Key.Span);
}

/// <summary>A value that cannot be read from its file, and the part of it that peers have sent.</summary>
internal sealed class DamagedValue(ValueName name, ValuePlace place, string damage)
{
    private byte[]? _bytes;

    public ValueName Name => name;

    public ValuePlace Place => place;

    /// <summary>The finding, for the operator.</summary>
    public string Damage => damage;

    /// <summary>Whether the node has given the value up. No command waits for it any more.</summary>
    public bool IsLost { get; set; }

    /// <summary>Whether the log has named the loss.</summary>
    public bool IsNamed { get; set; }

    /// <summary>The offset of the next piece.</summary>
    public int Received { get; private set; }

    /// <summary>Adds the next piece. After the last one it begins again, in case the bytes are wrong.</summary>
    /// <returns>The value if it is complete and matches its checksum; otherwise null.</returns>
    public byte[]? Add(ReadOnlySpan<byte> piece)
    {
        piece.CopyTo((_bytes ??= new byte[name.Length]).AsSpan(Received));
        Received = (Received + piece.Length) % name.Length;
        return Received == 0 && Crc32C.Of(_bytes) == name.Checksum ? _bytes : null;
    }
}

/// <summary>A read has met a damaged value. The state is unchanged, and the node continues.</summary>
internal sealed class DamagedValueException(DamagedValue value)
    : StateStorageException(
        $"A stored value is damaged: {value.Damage}."
        + (value.IsLost ? $" A write needs the key {value.Name}, and no member has it. Restore a backup." : ""),
        isTemporary: false)
{
    public DamagedValue Value => value;
}
