using Synod.Objects.Storage;
using Synod.Paxos;

namespace Synod.Objects.Transactions;

/// <summary>The pieces of a transaction as one sequence of bytes. At most two of them are in memory.</summary>
internal sealed class PieceSequence(IMapReader map, TransactionKey key)
{
    private readonly SortedDictionary<uint, int> _unjoined = [];
    private readonly List<(uint Number, long Start)> _joined = [];
    private readonly List<long> _ends = [];
    private uint _joinedCount;

    /// <summary>The piece of the present command is not in the map yet.</summary>
    private (uint Number, ReadOnlyMemory<byte> Bytes) _added;

    private (uint Number, ReadOnlyMemory<byte> Bytes) _read = (uint.MaxValue, default);

    /// <summary>All pieces have lower numbers.</summary>
    public uint End { get; private set; }

    /// <summary>The bytes of the joined pieces.</summary>
    public long Length => _ends.Count == 0 ? 0 : _ends[^1];

    /// <summary>Adds a piece, in any order. The caller stores it in the map before it adds another one.</summary>
    /// <returns>False if it was added before.</returns>
    public bool TryAdd(uint number, ReadOnlyMemory<byte> piece)
    {
        if (number < _joinedCount || !_unjoined.TryAdd(number, piece.Length))
        {
            return false;
        }
        _added = (number, piece);
        End = Math.Max(End, number + 1);
        return true;
    }

    /// <summary>Appends the new pieces to the sequence.</summary>
    /// <returns>False if one is missing.</returns>
    public bool TryJoin()
    {
        if (_joinedCount + _unjoined.Count != End)
        {
            return false;
        }
        foreach (var (number, length) in _unjoined.Where(static piece => piece.Value > 0))
        {
            _joined.Add((number, Length));
            _ends.Add(Length + length);
        }
        _unjoined.Clear();
        _joinedCount = End;
        return true;
    }

    /// <summary>Reads bytes, which can be in several pieces.</summary>
    public ReadOnlyMemory<byte> Read(long from, int length)
    {
        var first = length == 0 ? default : RestOfPiece(from);
        if (first.Length >= length)
        {
            return first[..length];
        }
        var all = new byte[length];
        for (var done = 0; done < length;)
        {
            var rest = RestOfPiece(from + done);
            rest[..Math.Min(rest.Length, length - done)].CopyTo(all.AsMemory(done));
            done += rest.Length;
        }
        return all;
    }

    private ReadOnlyMemory<byte> RestOfPiece(long from)
    {
        var place = _ends.BinarySearch(from);
        var (number, start) = _joined[place < 0 ? ~place : place + 1];
        if (number != _read.Number)
        {
            var bytes = _added.Bytes;
            Check.That(number == _added.Number || map.TryGet(Keys.Piece(key, number), out bytes));
            _read = (number, bytes);
        }
        return _read.Bytes[(int)(from - start)..];
    }
}
