using MessagePack;
using Synod.Api.Zeo.Protocol;

namespace Synod.Fuzz.Clients;

/// <summary>Valid messages of ZEO clients, without their lengths.</summary>
internal static class ZeoScripts
{
    /// <summary>A transaction of 1994.</summary>
    private const ulong OldTid = 3UL << 56;

    /// <summary>Stands for the last transaction that the server has named.</summary>
    public static byte[] LastTid => [.. "LAST TID"u8];

    public static byte[] Register => Call("register", "db", false);

    public static IEnumerable<byte[][]> All
    {
        get
        {
            byte[] record = [0x80, 3, .. "ca\nB\n.C"u8, 8, 0, 0, 0, 0, 0, 0, 0, 1, .. "Q."u8];
            var note = new Dictionary<string, string> { ["a"] = "b" };
            var begin = Tell("tpc_begin", 1, "ann", "note", note, null, " ");
            byte[][] end = [Call("vote", 1), Call("tpc_finish", 1)];
            object[] restored = [OldTid, " ", "ann", "note", note, new object[] { new object[] { 0UL, record, 0UL } }];
            byte[][] commit = [begin, Tell("storea", 0UL, 0UL, record, 1), Tell("storea", 1UL, 0UL, record, 1), .. end];
            byte[][] restore =
            [
                Tell("tpc_begin", 1, null, null, null, OldTid, " "), Tell("restorea", 0UL, OldTid, record, null, 1),
                .. end,
            ];
            var undoId = Convert.ToBase64String([(byte)(OldTid >> 56), 0, 0, 0, 0, 0, 0, 0]);
            return
            [
                [.. commit, Call("loadBefore", 0UL, ulong.MaxValue), Call("loadSerial", 1UL, LastTid)],
                [.. commit, Call("history", 0UL, 2), Call("undoInfo", 0, -20, note), Call("getInvalidations", LastTid)],
                [
                    .. commit, Call("iterator_start", null, null), Call("iterator_next", 0),
                    Call("iterator_record_start", 0, LastTid), Call("iterator_record_next", 1),
                    Tell("iterator_gc", [new object[] { 0 }]),
                ],
                [
                    .. commit, begin, Tell("checkCurrentSerialInTransaction", 0UL, LastTid, 1),
                    Tell("deleteObject", 1UL, LastTid, 1), .. end, Call("pack", 4e9, true),
                ],
                [.. restore, Call("record_iternext", [null]), begin, Tell("undoa", undoId, 1), .. end],
                [
                    begin, Tell("storeBlobStart"), Tell("storeBlobChunk", record),
                    Tell("storeBlobEnd", 2UL, 0UL, record, 1), .. end, Call("sendBlob", 2UL, LastTid),
                ],
                [Call("new_oids", 2), Call("get_info"), Call("server_status"), begin, Call("tpc_abort", 1)],
                [.. restore, Call("getTid", 0UL), Call("lastTransaction"), Call("ping")],
                [Call("restoreTransactions", 0UL, new object[] { restored }), Call("copyTransactions", 0UL, 0)],
            ];
        }
    }

    /// <summary>A transaction that creates an object.</summary>
    public static byte[][] CommitOf(ulong oid) =>
    [
        Tell("tpc_begin", 1, null, null, null), Tell("storea", oid, 0UL, "N.N.", 1),
        Call("vote", 1), Call("tpc_finish", 1),
    ];

    /// <summary>Adds the length to a message.</summary>
    public static byte[] Framed(byte[] message) =>
        [0, 0, (byte)(message.Length >> 8), (byte)message.Length, .. message];

    private static byte[] Call(string method, params object?[] arguments) => Encode([1, false, method, arguments]);

    private static byte[] Tell(string method, params object?[] arguments) => Encode([0, true, method, arguments]);

    private static byte[] Encode(object?[] message)
    {
        var writer = new MessagePackWriter();
        Write(ref writer, message);
        var bytes = writer.ToArray();
        writer.Dispose();
        return bytes;
    }

    private static void Write(ref MessagePackWriter writer, object? value)
    {
        switch (value)
        {
            case ulong id:
                ZeoMessage.WriteId(ref writer, id);
                break;
            case int number:
                writer.WriteInt64(number);
                break;
            case object?[] items:
                writer.WriteArrayHeader(items.Length);
                foreach (var item in items)
                {
                    Write(ref writer, item);
                }
                break;
            default:
                writer.Serialize(value);
                break;
        }
    }
}
