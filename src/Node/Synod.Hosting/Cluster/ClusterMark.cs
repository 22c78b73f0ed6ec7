using System.Globalization;
using Synod.Engine.Membership;

namespace Synod.Hosting.Cluster;

/// <summary>What a member shows to the command line, so that it can tell clusters apart.</summary>
/// <param name="Id">The id of the cluster. Clusters that were founded with the same settings share it.</param>
/// <param name="Origin">Differs with each founding, restore and recovery; 0 if the server does not tell it.</param>
internal sealed record ClusterMark(ulong Id, ulong Origin)
{
    /// <summary>The name of the field in the answers to Redis, ZEO and ZooKeeper clients.</summary>
    public const string FieldName = "cluster_identity";

    /// <summary>Empty while the node belongs to no cluster.</summary>
    public static string TextOf(MemberList? list) =>
        list is null ? "" : new ClusterMark(list.ClusterId, list.Origin).ToString();

    /// <summary>Returns null unless the text has both numbers.</summary>
    public static ClusterMark? Parse(string? text) => text?.Split('/') is [var first, var second]
        && ulong.TryParse(first, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id)
        && ulong.TryParse(second, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var origin)
            ? new ClusterMark(id, origin)
            : null;

    public bool Contradicts(ClusterMark other) =>
        Id != other.Id || (Origin != 0 && other.Origin != 0 && Origin != other.Origin);

    public override string ToString() => Origin == 0 ? $"{Id:x}" : $"{Id:x}/{Origin:x}";
}
