using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper.Tree;

/// <summary>
/// Finds the <see cref="TreeWork"/> of a write before its proposal, from the tree of this member. A limit in the state
/// machine would change what the journals and members of earlier releases compute.
/// </summary>
internal ref struct WriteEstimate(NodeTable nodes, Identities caller, TreeWork work)
{
    private const int ChecksumBytesPerStep = 64;

    /// <summary>Later parts can check a new ACL for reading, writing, creating and deleting.</summary>
    private const int ChecksOfNewAcl = 4;

    private readonly Identities _caller = caller;

    /// <summary>The longest ACL that the request creates. Any of its later parts can meet that one.</summary>
    private int _createdAclBytes;

    /// <summary>Returns the steps of a request. It stops counting above <see cref="TreeWork.StepsMax"/>.</summary>
    public long StepsOf(OpCode op, ReadOnlySpan<byte> body)
    {
        var reader = new JuteReader(body);
        work.Restart();
        if (op is not (OpCode.Multi or OpCode.CloseSession))
        {
            Add(Write.Read(op, ref reader, copiesData: false), isPart: false);
        }
        while (op == OpCode.Multi && work.Steps <= TreeWork.StepsMax && Frames.TryReadPart(ref reader, out var part))
        {
            Add(Write.Read(part, ref reader, copiesData: false), isPart: true);
        }
        return work.Steps;
    }

    private void Add(scoped Write write, bool isPart)
    {
        var usesParent = write.Op.IsCreate() || write.Op == OpCode.Delete;
        var path = usesParent && Paths.HasParent(write.Path) ? Paths.ParentOf(write.Path) : write.Path;
        // A single write is never refused, so it assumes the longest ACL of a packed node instead of unpacking it.
        var node = isPart ? nodes.Find(path) : nodes.FindLarge(path);
        var wanted = write.Op switch
        {
            OpCode.Check => Permissions.Read,
            OpCode.SetData => Permissions.Write,
            OpCode.SetAcl => Permissions.Admin,
            OpCode.Delete => Permissions.Delete,
            _ => Permissions.Create,
        };
        _ = node is not null && work.Allows(node.Acl, wanted, _caller);
        // The ACL of a packed node can be a new array at each read, so its verdict can be forgotten.
        var packedBytes = isPart ? Math.Min(_createdAclBytes, StoredNode.PackedBytesMax) : StoredNode.PackedBytesMax;
        work.Steps += TreeWork.StepsOfCheck(packedBytes, _caller);
        work.Steps += write.Op switch
        {
            OpCode.SetData => Math.Max(node?.Acl.Length ?? 0, _createdAclBytes) / ChecksumBytesPerStep,
            OpCode.SetAcl => (node?.Data?.Length ?? 0) / ChecksumBytesPerStep,
            _ => 0,
        };
        // A recursive watch is looked up at every ancestor.
        work.Steps += (long)write.Path.Count(Paths.Separator) * write.Path.Length / (2 * ChecksumBytesPerStep);
        if (!write.Acl.IsEmpty && !Acls.IsOpen(write.Acl))
        {
            AddNewAcl(write.Acl);
        }
    }

    private void AddNewAcl(scoped ReadOnlySpan<byte> acl)
    {
        var entries = Math.Min(new JuteReader(acl).Count(), Acls.EntriesMax);
        // Each entry with the scheme auth becomes one for each identity.
        var bytes = Math.Min(Acls.BytesMax, acl.Length + (acl.Count("\0\u0004auth"u8) * 2L * _caller.List.Length));
        _createdAclBytes = Math.Max(_createdAclBytes, (int)bytes);
        work.Steps += (entries * entries / 2) + (bytes / 8)
            + (ChecksOfNewAcl * TreeWork.StepsOfCheck((int)bytes, _caller));
    }
}
