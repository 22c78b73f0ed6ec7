using System.Collections.Frozen;
using Google.Protobuf.Reflection;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Gateway;

/// <summary>A path of the gateway.</summary>
/// <param name="Path">The path.</param>
/// <param name="Descriptor">The method in the .proto files: its messages, and whether they are streams.</param>
/// <param name="Method">The implementation; null if the API does not implement the method.</param>
internal sealed record GatewayRoute(string Path, MethodDescriptor Descriptor, GrpcMethod? Method);

/// <summary>
/// Maps the paths of etcd's gateway to methods. A path whose method is not implemented returns the same error as an
/// unknown gRPC method.
/// </summary>
internal static class GatewayRoutes
{
    private const string Kv = "etcdserverpb.KV/";
    private const string Lease = "etcdserverpb.Lease/";
    private const string Cluster = "etcdserverpb.Cluster/";
    private const string Maintenance = "etcdserverpb.Maintenance/";
    private const string Auth = "etcdserverpb.Auth/";
    private const string Lock = "v3lockpb.Lock/";
    private const string Election = "v3electionpb.Election/";

    /// <summary>
    /// The path prefixes: the current one, then those of etcd 3.3 and etcd 3.2. Some clients still use an old prefix by
    /// default; <c>python3-etcd3gw</c> uses the oldest. The messages are the same under every prefix.
    /// </summary>
    private static readonly string[] s_prefixes = ["/v3/", "/v3beta/", "/v3alpha/"];

    private static readonly FileDescriptor[] s_files =
    [
        KvReflection.Descriptor, WatchReflection.Descriptor, LeaseReflection.Descriptor, ClusterReflection.Descriptor,
        MaintenanceReflection.Descriptor, AuthReflection.Descriptor, LockReflection.Descriptor,
        ElectionReflection.Descriptor,
    ];

    private static readonly (string Path, string Method)[] s_paths =
    [
        ("kv/range", Kv + "Range"),
        ("kv/put", Kv + "Put"),
        ("kv/deleterange", Kv + "DeleteRange"),
        ("kv/txn", Kv + "Txn"),
        ("kv/compaction", Kv + "Compact"),
        ("watch", "etcdserverpb.Watch/Watch"),
        ("lease/grant", Lease + "LeaseGrant"),
        ("lease/revoke", Lease + "LeaseRevoke"),
        ("kv/lease/revoke", Lease + "LeaseRevoke"),
        ("lease/keepalive", Lease + "LeaseKeepAlive"),
        ("lease/timetolive", Lease + "LeaseTimeToLive"),
        ("kv/lease/timetolive", Lease + "LeaseTimeToLive"),
        ("lease/leases", Lease + "LeaseLeases"),
        ("kv/lease/leases", Lease + "LeaseLeases"),
        ("cluster/member/add", Cluster + "MemberAdd"),
        ("cluster/member/remove", Cluster + "MemberRemove"),
        ("cluster/member/update", Cluster + "MemberUpdate"),
        ("cluster/member/list", Cluster + "MemberList"),
        ("cluster/member/promote", Cluster + "MemberPromote"),
        ("maintenance/alarm", Maintenance + "Alarm"),
        ("maintenance/status", Maintenance + "Status"),
        ("maintenance/defragment", Maintenance + "Defragment"),
        ("maintenance/hash", Maintenance + "Hash"),
        ("maintenance/hashkv", Maintenance + "HashKV"),
        ("maintenance/snapshot", Maintenance + "Snapshot"),
        ("maintenance/transfer-leadership", Maintenance + "MoveLeader"),
        ("maintenance/downgrade", Maintenance + "Downgrade"),
        ("auth/enable", Auth + "AuthEnable"),
        ("auth/disable", Auth + "AuthDisable"),
        ("auth/status", Auth + "AuthStatus"),
        ("auth/authenticate", Auth + "Authenticate"),
        ("auth/user/add", Auth + "UserAdd"),
        ("auth/user/get", Auth + "UserGet"),
        ("auth/user/list", Auth + "UserList"),
        ("auth/user/delete", Auth + "UserDelete"),
        ("auth/user/changepw", Auth + "UserChangePassword"),
        ("auth/user/grant", Auth + "UserGrantRole"),
        ("auth/user/revoke", Auth + "UserRevokeRole"),
        ("auth/role/add", Auth + "RoleAdd"),
        ("auth/role/get", Auth + "RoleGet"),
        ("auth/role/list", Auth + "RoleList"),
        ("auth/role/delete", Auth + "RoleDelete"),
        ("auth/role/grant", Auth + "RoleGrantPermission"),
        ("auth/role/revoke", Auth + "RoleRevokePermission"),
        ("lock/lock", Lock + "Lock"),
        ("lock/unlock", Lock + "Unlock"),
        ("election/campaign", Election + "Campaign"),
        ("election/proclaim", Election + "Proclaim"),
        ("election/leader", Election + "Leader"),
        ("election/observe", Election + "Observe"),
        ("election/resign", Election + "Resign"),
    ];

    /// <summary>Whether a path begins like those of the gateway.</summary>
    public static bool HasPrefix(string path) =>
        s_prefixes.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Creates the routes of all methods in the .proto files.</summary>
    public static FrozenDictionary<string, GatewayRoute> For(IEnumerable<GrpcMethod> methods)
    {
        var implemented = methods.ToDictionary(method => method.Path, StringComparer.Ordinal);
        var descriptors = MethodDescriptors();
        List<GatewayRoute> routes = [];
        foreach (var (path, name) in s_paths)
        {
            if (descriptors.TryGetValue(name, out var descriptor))
            {
                var method = implemented.GetValueOrDefault("/" + name);
                routes.AddRange(s_prefixes.Select(prefix => new GatewayRoute(prefix + path, descriptor, method)));
            }
        }
        return routes.ToFrozenDictionary(route => route.Path, StringComparer.Ordinal);
    }

    /// <summary>All methods in the .proto files, by service and name.</summary>
    private static Dictionary<string, MethodDescriptor> MethodDescriptors() => s_files
        .SelectMany(file => file.Services)
        .SelectMany(service => service.Methods)
        .ToDictionary(method => $"{method.Service.FullName}/{method.Name}", StringComparer.Ordinal);
}
