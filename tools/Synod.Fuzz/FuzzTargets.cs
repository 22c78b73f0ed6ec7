using Synod.Fuzz.Clients;
using Synod.Fuzz.Files;
using Synod.Fuzz.Peers;

namespace Synod.Fuzz;

internal static class FuzzTargets
{
    public static IReadOnlyList<FuzzTarget> All { get; } =
    [
        new Http2Target(), new GatewayTarget(), new RespTarget(), new ZmtpTarget(), new ZeoTarget(), new S3Target(),
        new ZooKeeperTarget(),
        new PickleTarget(), new FileStorageTarget(), new BoltTarget(), new BackupTarget(), new ZooKeeperFilesTarget(),
        new SubjectTarget(), new PlanTarget(), new CheckPageTarget(),
        new LinkTarget(), new LogTarget(), new RegistersTarget(), new ChunksTarget(), new PaxosCodecTarget(),
        new SharesTarget(isVoter: true), new SharesTarget(isVoter: false), new RegisterCallsTarget(),
        new LoadTarget(),
    ];

    public static FuzzTarget? Find(string name) => All.FirstOrDefault(target => target.Name == name);
}
