using System.Runtime.InteropServices;
using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.Registers.Storage;

/// <summary>One register of a <see cref="RegisterTable"/>.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal struct RegisterEntry
{
    public const int Bytes = 52;

    public Ballot Promised;
    public Ballot Accepted;
    public SlabRef Value;
    public SlabRef Key;

    /// <summary>The next entry in the same list of the <see cref="DigestTree"/>, or 0.</summary>
    public uint Next;
}
