using Synod.Paxos;
using Synod.Registers.Contents;

namespace Synod.Registers.Moves;

/// <summary>Reads fields of <see cref="CompactNumber"/>s. After a malformed one, all results are empty.</summary>
internal sealed class CompactReader(ReadOnlyMemory<byte> bytes)
{
    private int _position;
    private bool _isBad;

    /// <summary>Whether all fields were well-formed, and no byte is left.</summary>
    public bool IsComplete => !_isBad && _position == bytes.Length;

    public ulong Number(ulong max)
    {
        _isBad |= !CompactNumber.TryRead(bytes.Span, ref _position, out var number) || number > max;
        return _isBad ? 0 : number;
    }

    /// <summary>A length, and then that many bytes.</summary>
    public ReadOnlyMemory<byte> Bytes()
    {
        var length = (int)Number(int.MaxValue);
        _isBad |= length > bytes.Length - _position;
        if (_isBad)
        {
            return default;
        }
        _position += length;
        return bytes.Slice(_position - length, length);
    }

    /// <summary>A round, a node and an incarnation. None of them may be 0.</summary>
    public Ballot Ballot()
    {
        var (round, node, incarnation) = (Number(Paxos.Ballot.RoundMax), Number(uint.MaxValue), Number(uint.MaxValue));
        _isBad |= round == 0 || node == 0 || incarnation == 0;
        return _isBad ? default : new Ballot(round, new NodeId((uint)node), (uint)incarnation);
    }
}
