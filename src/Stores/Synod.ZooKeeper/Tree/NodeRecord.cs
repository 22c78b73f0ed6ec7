using Synod.Contracts.Messages;
using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper.Tree;

/// <summary>
/// A node as bytes, in memory and in snapshots. Numbers take seven bits to a byte, and those that usually equal an
/// earlier one are written as the difference.
/// </summary>
internal static class NodeRecord
{
    private const int MoreBit = 0x80;

    public static void Write(Znode node, ByteWriter into)
    {
        var acl = Acls.IsOpen(node.Acl) ? [] : node.Acl;
        WriteNumber(node.Path.Length, into);
        into.Raw(node.Path);
        WriteNumber((node.Data?.Length + 1) ?? 0, into);
        into.Raw(node.Data);
        WriteNumber(acl.Length, into);
        into.Raw(acl);
        foreach (var number in (ReadOnlySpan<long>)
            [
                (long)node.Kind, node.Owner, node.Czxid, node.Mzxid - node.Czxid, node.Pzxid - node.Czxid, node.Ctime,
                node.Mtime - node.Ctime, (uint)node.Version, (uint)node.AclVersion, (uint)node.Creations,
                node.Children,
            ])
        {
            WriteNumber(number, into);
        }
    }

    /// <inheritdoc cref="StoredNode.Peek"/>
    public static int Peek(byte[] record, out ReadOnlySpan<byte> acl)
    {
        var reader = new JuteReader(record);
        reader.Take(ReadInt(ref reader));
        var data = reader.Take(Math.Max(0, ReadInt(ref reader) - 1));
        var aclBytes = ReadInt(ref reader);
        acl = aclBytes == 0 ? Acls.Open : record.AsSpan(record.Length - reader.Rest.Length, aclBytes);
        return data.Length;
    }

    /// <param name="reader">Is bad afterwards if the record is malformed.</param>
    /// <param name="nodes">Shares the ACL.</param>
    public static Znode Read(ref JuteReader reader, NodeTable nodes)
    {
        var path = reader.Take(ReadInt(ref reader)).ToArray();
        var data = ReadInt(ref reader) is not 0 and var length ? reader.Take(length - 1).ToArray() : null;
        var acl = reader.Take(ReadInt(ref reader)) is { IsEmpty: false } own ? nodes.Share(own) : Acls.Open;
        long czxid, ctime;
        return new Znode(path, data, acl)
        {
            Kind = (NodeKind)ReadNumber(ref reader),
            Owner = ReadNumber(ref reader),
            Czxid = czxid = ReadNumber(ref reader),
            Mzxid = czxid + ReadNumber(ref reader),
            Pzxid = czxid + ReadNumber(ref reader),
            Ctime = ctime = ReadNumber(ref reader),
            Mtime = ctime + ReadNumber(ref reader),
            Version = ReadInt(ref reader),
            AclVersion = ReadInt(ref reader),
            Creations = ReadInt(ref reader),
            Children = ReadInt(ref reader),
        };
    }

    public static ReadOnlyMemory<byte> PathOf(byte[] record)
    {
        var reader = new JuteReader(record);
        var length = ReadInt(ref reader);
        return record.AsMemory(record.Length - reader.Rest.Length, length);
    }

    private static void WriteNumber(long number, ByteWriter into)
    {
        var rest = (ulong)number;
        for (; rest >= MoreBit; rest >>= 7)
        {
            into.U8((byte)(rest | MoreBit));
        }
        into.U8((byte)rest);
    }

    private static int ReadInt(ref JuteReader reader)
    {
        var number = ReadNumber(ref reader);
        reader.Require(number is >= 0 and <= uint.MaxValue);
        return (int)number;
    }

    private static long ReadNumber(ref JuteReader reader)
    {
        var (number, next) = (0L, MoreBit);
        for (var shift = 0; next >= MoreBit; shift += 7)
        {
            reader.Require(shift < 64);
            next = reader.Byte();
            number |= (long)(next & ~MoreBit) << shift;
        }
        return number;
    }
}
