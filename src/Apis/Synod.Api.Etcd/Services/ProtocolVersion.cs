namespace Synod.Api.Etcd.Services;

/// <summary>
/// The protocol versions that this member reports. They are versions of etcd, because clients derive the available
/// features from them. See decision 0048.
/// </summary>
internal static class ProtocolVersion
{
    /// <summary>The version of the server.</summary>
    public const string Server = "3.6.14";

    /// <summary>The version of etcd's storage that has the same features. The file format is different.</summary>
    public const string Storage = "3.6.0";

    /// <summary>The version of the cluster.</summary>
    public const string Cluster = "3.6.0";
}
