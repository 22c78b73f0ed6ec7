using System.Text;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>Encodes a <see cref="MemberList"/> for decrees, packets and the identity file.</summary>
internal static class MemberListCodec
{
    private const byte Version = 1;

    /// <summary>Only a list with <see cref="MemberList.ContentCopies"/> has it. It begins with format 6.</summary>
    private const byte PlacingVersion = 2;

    /// <summary>Encodes a list.</summary>
    public static ReadOnlyMemory<byte> Write(MemberList list)
    {
        var writer = new ByteWriter(512);
        writer.U8(list.ContentCopies == 0 ? Version : PlacingVersion);
        writer.U32((uint)list.Members.Count);
        foreach (var member in list.Members)
        {
            writer.U32(member.Id.Number);
            writer.U64(member.PublicId);
            writer.Text(member.Name);
            writer.Text(member.PeerUrl);
            writer.U8((byte)member.Role);
            writer.U32(member.Incarnation);
            writer.Identity(member.Identity);
        }
        writer.U64(list.ClusterId);
        writer.U64(list.Origin);
        writer.U64(list.Number);
        writer.U32(list.HighestId.Number);
        writer.Bytes(list.First.ToValue().Span);
        writer.Bytes(list.Voters.ToValue().Span);
        writer.Bytes((list.PreviousVoters?.ToValue() ?? default).Span);
        writer.U64(list.Followed);
        writer.U64(list.RequestId);
        writer.Flag(list.IsForced);
        if (list.ContentCopies != 0)
        {
            writer.U8(list.ContentCopies);
        }
        return writer.Memory;
    }

    /// <summary>Decodes a list; null if the bytes are empty or malformed, or if the list contradicts itself.</summary>
    public static MemberList? Read(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var (version, count) = (r.U8(), r.U32());
        if (version is not (Version or PlacingVersion) || count > Configuration.MembersMax)
        {
            return null;
        }
        var members = new MemberEntry[count];
        for (var i = 0; i < count; i++)
        {
            members[i] = new MemberEntry(new NodeId(r.U32()), r.U64(), r.Text(), r.Text(), (MemberRole)r.U8())
            {
                Incarnation = r.U32(),
                Identity = r.Identity(),
            };
        }
        var list = new MemberList
        {
            Members = members,
            ClusterId = r.U64(),
            Origin = r.U64(),
            Number = r.U64(),
            HighestId = new NodeId(r.U32()),
            First = ReadConfiguration(ref r)!,
            Voters = ReadConfiguration(ref r)!,
            PreviousVoters = ReadConfiguration(ref r),
            Followed = r.U64(),
            RequestId = r.U64(),
            IsForced = r.Flag(),
            ContentCopies = version == Version ? default : r.U8(),
        };
        return !r.IsBad && r.IsAtEnd && IsConsistent(list) ? list : null;
    }

    internal static void Text(this ByteWriter writer, string text) => writer.Bytes(Encoding.UTF8.GetBytes(text));

    internal static void Flag(this ByteWriter writer, bool flag) => writer.U8(flag ? (byte)1 : (byte)0);

    internal static string Text(this ref ByteReader reader)
    {
        var text = Encoding.UTF8.GetString(reader.Bytes().Span);
        if (text.Length > MemberEntry.TextCharactersMax || text.Any(char.IsControl))
        {
            reader.Bad();
        }
        return text;
    }

    internal static void Identity(this ByteWriter writer, DataIdentity identity)
    {
        writer.U64((ulong)(identity.Bits >> 64));
        writer.U64((ulong)identity.Bits);
    }

    internal static DataIdentity Identity(this ref ByteReader reader) => new(new UInt128(reader.U64(), reader.U64()));

    private static Configuration? ReadConfiguration(ref ByteReader reader) =>
        reader.Value() is { Length: > 0 } value ? Configuration.FromValueOrNull(value) : null;

    private static bool IsConsistent(MemberList list) =>
        list is { First.Number: 1, Voters: not null, Number: > 0 and < uint.MaxValue }
        && list.HighestId.Number <= MemberList.MemberNumberMax
        && list.Voters.Number <= list.Number && (list.PreviousVoters?.Number ?? 0) < list.Voters.Number
        && list.Members.Zip(list.Members.Skip(1)).All(static pair => pair.First.Id < pair.Second.Id)
        && list.Members.Count(static m => m.IsVoter) == list.Voters.Voters.Count
        && list.Members.All(m => m.Id != NodeId.None && m.Id <= list.HighestId && Enum.IsDefined(m.Role)
            && m.Incarnation <= list.Number && (m.Incarnation == 0) == (m.Identity == DataIdentity.None)
            && (!m.IsVoter || (list.Voters.IsVoter(m.Id) && list.Voters.IncarnationOf(m.Id) == m.Incarnation)));
}
