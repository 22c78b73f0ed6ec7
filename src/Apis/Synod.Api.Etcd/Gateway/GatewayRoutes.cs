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

    /// <summary>The names of methods need no service, because they differ in all these files.</summary>
    private static readonly (string Path, string Method)[] s_paths =
    [
        ("kv/range", "Range"),
        ("kv/put", "Put"),
        ("kv/deleterange", "DeleteRange"),
        ("kv/txn", "Txn"),
        ("kv/compaction", "Compact"),
        ("watch", "Watch"),
        ("lease/grant", "LeaseGrant"),
        ("lease/revoke", "LeaseRevoke"),
        ("kv/lease/revoke", "LeaseRevoke"),
        ("lease/keepalive", "LeaseKeepAlive"),
        ("lease/timetolive", "LeaseTimeToLive"),
        ("kv/lease/timetolive", "LeaseTimeToLive"),
        ("lease/leases", "LeaseLeases"),
        ("kv/lease/leases", "LeaseLeases"),
        ("cluster/member/add", "MemberAdd"),
        ("cluster/member/remove", "MemberRemove"),
        ("cluster/member/update", "MemberUpdate"),
        ("cluster/member/list", "MemberList"),
        ("cluster/member/promote", "MemberPromote"),
        ("maintenance/alarm", "Alarm"),
        ("maintenance/status", "Status"),
        ("maintenance/defragment", "Defragment"),
        ("maintenance/hash", "Hash"),
        ("maintenance/hashkv", "HashKV"),
        ("maintenance/snapshot", "Snapshot"),
        ("maintenance/transfer-leadership", "MoveLeader"),
        ("maintenance/downgrade", "Downgrade"),
        ("auth/enable", "AuthEnable"),
        ("auth/disable", "AuthDisable"),
        ("auth/status", "AuthStatus"),
        ("auth/authenticate", "Authenticate"),
        ("auth/user/add", "UserAdd"),
        ("auth/user/get", "UserGet"),
        ("auth/user/list", "UserList"),
        ("auth/user/delete", "UserDelete"),
        ("auth/user/changepw", "UserChangePassword"),
        ("auth/user/grant", "UserGrantRole"),
        ("auth/user/revoke", "UserRevokeRole"),
        ("auth/role/add", "RoleAdd"),
        ("auth/role/get", "RoleGet"),
        ("auth/role/list", "RoleList"),
        ("auth/role/delete", "RoleDelete"),
        ("auth/role/grant", "RoleGrantPermission"),
        ("auth/role/revoke", "RoleRevokePermission"),
        ("lock/lock", "Lock"),
        ("lock/unlock", "Unlock"),
        ("election/campaign", "Campaign"),
        ("election/proclaim", "Proclaim"),
        ("election/leader", "Leader"),
        ("election/observe", "Observe"),
        ("election/resign", "Resign"),
    ];

    /// <summary>Whether a path begins like those of the gateway.</summary>
    public static bool HasPrefix(string path) =>
        s_prefixes.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Creates the routes of all methods in the .proto files.</summary>
    public static FrozenDictionary<string, GatewayRoute> For(IEnumerable<GrpcMethod> methods)
    {
        var implemented = methods.ToDictionary(method => method.Path, StringComparer.Ordinal);
        var routes =
            from descriptor in s_files.SelectMany(file => file.Services).SelectMany(service => service.Methods)
            join entry in s_paths on descriptor.Name equals entry.Method
            let method = implemented.GetValueOrDefault($"/{descriptor.Service.FullName}/{descriptor.Name}")
            from prefix in s_prefixes
            select new GatewayRoute(prefix + entry.Path, descriptor, method);
        return routes.ToFrozenDictionary(route => route.Path, StringComparer.Ordinal);
    }
}
