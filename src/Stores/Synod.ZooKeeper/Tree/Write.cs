using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper.Tree;

/// <summary>A request that changes nodes, or a part of a multi.</summary>
internal readonly ref struct Write
{
    public const int AnyVersion = -1;

    public OpCode Op { get; init; }

    public ReadOnlySpan<byte> Path { get; init; }

    public byte[]? Data { get; init; }

    public ReadOnlySpan<byte> Acl { get; init; }

    public CreateMode Mode { get; init; }

    public long Ttl { get; init; }

    public int Version { get; init; }

    public static Write Read(OpCode op, scoped ref JuteReader reader, bool copiesData = true)
    {
        var creates = op.IsCreate();
        reader.Require(creates || op is OpCode.Delete or OpCode.Check or OpCode.SetData or OpCode.SetAcl);
        var path = reader.Buffer();
        var hasData = creates || op == OpCode.SetData;
        if (hasData && !copiesData)
        {
            reader.Buffer();
        }
        return new Write
        {
            Op = op,
            Path = path,
            Data = hasData && copiesData ? reader.ArrayOrNull() : null,
            Acl = creates || op == OpCode.SetAcl ? Acls.Read(ref reader) : default,
            Mode = creates ? (CreateMode)reader.Int() : default,
            Ttl = op == OpCode.CreateTtl ? reader.Long() : -1,
            Version = creates ? AnyVersion : reader.Int(),
        };
    }
}
