using System.Buffers.Binary;

namespace Synod.Objects.Client.Records;

/// <summary>
/// The stored form of an object. It is written as two pickles, as ZODB does it: a class, and a tuple with the content
/// and the references. So the servers find the references when they look for objects that nothing refers to.
/// </summary>
/// <param name="Json">The properties. A reference is a place in <paramref name="References"/>.</param>
/// <param name="References">The objects that this one refers to.</param>
/// <param name="Memberships">
/// The sets that contain the object, and its ids there. These are no references, so they do not keep a set alive.
/// </param>
internal sealed record ObjectRecord(
    ReadOnlyMemory<byte> Json, IReadOnlyList<ulong> References, IReadOnlyList<(ulong Set, long Id)> Memberships)
{
    private const byte Protocol = 0x80;
    private const byte Bytes = (byte)'B';
    private const byte EightBytes = (byte)'C';
    private const byte PersistentId = (byte)'Q';

    private const int HeaderBytes = 1 + sizeof(int);
    private const int MembershipBytes = sizeof(ulong) + sizeof(long);
    private const int ReferenceBytes = 2 + sizeof(ulong) + 1;

    private static readonly byte[] Head = [Protocol, 3, .. "csynod.objects\nRecord\n."u8, Protocol, 3, (byte)'('];
    private static readonly byte[] Tail = [(byte)'t', (byte)'.'];

    /// <summary>Whether two records have the same content.</summary>
    public bool IsSameAs(ObjectRecord other) =>
        Json.Span.SequenceEqual(other.Json.Span) && References.SequenceEqual(other.References)
        && Memberships.SequenceEqual(other.Memberships);

    /// <summary>Returns the bytes of the record.</summary>
    public byte[] ToBytes()
    {
        var (members, references) = (Memberships.Count * MembershipBytes, References.Count * ReferenceBytes);
        var bytes = new byte[
            Head.Length + HeaderBytes + Json.Length + HeaderBytes + members + references + Tail.Length];
        var rest = bytes.AsSpan();
        Put(ref rest, Head);
        PutHeader(ref rest, Json.Length);
        Put(ref rest, Json.Span);
        PutHeader(ref rest, members);
        foreach (var (set, id) in Memberships)
        {
            BinaryPrimitives.WriteUInt64BigEndian(rest, set);
            BinaryPrimitives.WriteInt64BigEndian(rest[sizeof(ulong)..], id);
            rest = rest[MembershipBytes..];
        }
        foreach (var reference in References)
        {
            (rest[0], rest[1], rest[ReferenceBytes - 1]) = (EightBytes, sizeof(ulong), PersistentId);
            BinaryPrimitives.WriteUInt64BigEndian(rest[2..], reference);
            rest = rest[ReferenceBytes..];
        }
        Put(ref rest, Tail);
        return bytes;
    }

    /// <summary>Reads a record.</summary>
    /// <exception cref="ObjectStoreException">Another program has written the record.</exception>
    public static ObjectRecord Read(ReadOnlyMemory<byte> bytes)
    {
        if (!bytes.Span.StartsWith(Head))
        {
            throw new ObjectStoreException(
                "The database contains objects of another program, for example of ZODB. Use a storage of your own.");
        }
        var rest = bytes[Head.Length..];
        var json = Take(ref rest);
        var members = Take(ref rest).Span;
        var memberships = new (ulong, long)[members.Length / MembershipBytes];
        for (var i = 0; i < memberships.Length; i++)
        {
            var member = members[(i * MembershipBytes)..];
            memberships[i] = (BinaryPrimitives.ReadUInt64BigEndian(member),
                BinaryPrimitives.ReadInt64BigEndian(member[sizeof(ulong)..]));
        }
        var references = new ulong[(rest.Length - Tail.Length) / ReferenceBytes];
        for (var i = 0; i < references.Length; i++)
        {
            references[i] = BinaryPrimitives.ReadUInt64BigEndian(rest.Span[((i * ReferenceBytes) + 2)..]);
        }
        return new ObjectRecord(json, references, memberships);
    }

    private static ReadOnlyMemory<byte> Take(ref ReadOnlyMemory<byte> rest)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(rest.Span[1..]);
        var taken = rest.Slice(HeaderBytes, length);
        rest = rest[(HeaderBytes + length)..];
        return taken;
    }

    private static void Put(ref Span<byte> rest, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(rest);
        rest = rest[bytes.Length..];
    }

    private static void PutHeader(ref Span<byte> rest, int length)
    {
        rest[0] = Bytes;
        BinaryPrimitives.WriteInt32LittleEndian(rest[1..], length);
        rest = rest[HeaderBytes..];
    }
}
