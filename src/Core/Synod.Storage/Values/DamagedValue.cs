using System.Globalization;
using System.Text;
using Synod.Contracts;
using Synod.Paxos;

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

    /// <summary>The key for a terminal, escaped like the path of a URL.</summary>
    public string KeyText =>
        Uri.EscapeDataString(Encoding.UTF8.GetString(key.Span[..Math.Min(key.Length, LoggedKeyBytesMax)]))
            .Replace("%2F", "/", StringComparison.Ordinal);

    /// <summary>The key and the revision, for a line of the log.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{KeyText} at revision {revision}");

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

    /// <summary>Whether no copy is expected any more. A test for equality then uses length and checksum.</summary>
    public bool IsLost { get; set; }

    /// <summary>Whether a <see cref="JournalSearch"/> has looked for it.</summary>
    public bool WasSought { get; set; }

    /// <summary>Whether neither the journal nor a peer has brought it in time.</summary>
    public bool IsOverdue { get; set; }

    /// <summary>The peers that have asked for it, and so lack it too.</summary>
    public SortedSet<NodeId> LackedBy => field ??= [];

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
    : StateStorageException($"A stored value is damaged: {value.Damage}.", isTemporary: false)
{
    public DamagedValue Value => value;
}
