using Synod.Paxos;

namespace Synod.Explorer.Transactions;

/// <summary>One read of one register. It is repeated while <c>TransactionState.BlocksRead</c> says so.</summary>
internal sealed class RegisterReader(TransactionRegisters registers, int register, HostMistake mistake)
{
    /// <summary>One more than the transaction that the read waits for; 0 before its first attempt.</summary>
    private byte _awaited;

    /// <summary>A bit for each content that the register has truly had since the first attempt.</summary>
    private ulong _contents;

    public int Register => register;

    public bool HasEnded { get; private set; }

    /// <summary>Whether the read has returned a content that the register did not have while it ran.</summary>
    public bool IsWrong { get; private set; }

    /// <summary>Call it after each step of a register.</summary>
    public void Observe() => _contents |= _awaited == 0 ? 0 : 1UL << registers.TrueContentOf(register);

    public void Attempt()
    {
        var state = registers.States[register];
        _contents |= 1UL << registers.TrueContentOf(register);
        if (state.BlocksRead(_awaited == 0 ? null : TransactionRegisters.IdOf(_awaited - 1), hasExpired: false)
            && mistake != HostMistake.ReadsInDoubt)
        {
            _awaited = (byte)state.Intent!.Value.Transaction.Round;
            return;
        }
        (HasEnded, IsWrong) = (true, (_contents & (1UL << registers.Contents[register])) == 0);
        (_awaited, _contents) = (0, 0);
    }

    public void Reset() => (_awaited, _contents, HasEnded, IsWrong) = (0, 0, false, false);

    public void Write(StateWriter writer)
    {
        writer.WriteByte(_awaited);
        writer.WriteNumber(_contents);
        writer.Write(HasEnded);
        writer.Write(IsWrong);
    }

    public void Read(ref StateReader reader) => (_awaited, _contents, HasEnded, IsWrong) =
        (reader.ReadByte(), reader.ReadNumber(), reader.ReadBool(), reader.ReadBool());
}
