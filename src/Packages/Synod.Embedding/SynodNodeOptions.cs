using System.Net;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Leaderless;
using Synod.Node.Stores.Groups;
using Synod.Storage.Memory;
using Synod.Transport.Memory;
using Synod.TypedState.RequestIds;

namespace Synod;

/// <summary>The settings of a <see cref="SynodNode"/>.</summary>
public sealed class SynodNodeOptions
{
    internal const string NameDefault = "node";

    /// <summary>The name of this node. It must be one of the <see cref="Members"/>.</summary>
    public string Name { get; set; } = NameDefault;

    /// <summary>
    /// All members of the cluster: their names, and the URLs under which the others reach them, for example
    /// <c>http://10.0.0.1:2380</c>. The same on every node at the first start; later <see cref="SynodNode.Members"/>
    /// changes the members. Without this and <see cref="Discover"/>, the node is a cluster of one.
    /// </summary>
    public IDictionary<string, string> Members { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// Where the instances find each other, so that they join and leave by themselves: <c>NAME:PORT</c> or
    /// <c>srv:NAME</c> in the DNS, or <c>service:NAME</c> for .NET's service discovery. It needs <see cref="Secret"/>
    /// or <see cref="CertificatesDirectory"/>.
    /// </summary>
    public string? Discover { get; set; }

    /// <summary>
    /// 16 or more random characters that only the members have. Their links then use TLS, also with <c>http:</c> URLs.
    /// </summary>
    public string? Secret { get; set; }

    /// <summary>
    /// With <see cref="Discover"/>: the wanted number of voters. Further instances serve as learners.
    /// </summary>
    public int Voters { get; set; } = new AutopilotOptions().Voters;

    /// <summary>
    /// With <see cref="Discover"/>: the empty instances that found a cluster together; null for <see cref="Voters"/>.
    /// </summary>
    public int? Founders { get; set; }

    /// <summary>With <see cref="Discover"/>: the zone of this instance. The voters are spread over the zones.</summary>
    public string? Zone { get; set; }

    /// <summary>With <see cref="Discover"/>: the time after which a learner replaces an absent voter.</summary>
    public TimeSpan ReplaceAfter { get; set; } = new AutopilotOptions().ReplaceAfter;

    /// <summary>
    /// With <see cref="Discover"/>: where the others reach this instance, if that is not an address of its machine.
    /// </summary>
    public string? AdvertiseUrl { get; set; }

    /// <summary>
    /// Whether the cluster runs already. With an empty data directory this node then asks the <see cref="Members"/> for
    /// its place, which <see cref="SynodMembers.AddAsync"/> creates. With <see cref="Discover"/> it never founds one.
    /// </summary>
    public bool Join { get; set; }

    /// <summary>
    /// Whether this start may found the cluster, in spite of <see cref="Join"/>. Set it for the first start only, on
    /// all founders. Without it, members found a cluster only on loopback, and in an application only in Development.
    /// </summary>
    public bool Init { get; set; }

    /// <summary>
    /// Confirms that the application has one instance only, so that it needs neither <see cref="Members"/> nor
    /// <see cref="Discover"/>. A second instance would be a second cluster, and grant the same locks.
    /// </summary>
    public bool Alone { get; set; }

    /// <summary>
    /// The directory for the data of this node. No other node may use it. <c>NAME.synod</c> by default.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// Where this node listens for the other members, if that is not its URL in <see cref="Members"/>, for example
    /// <c>http://0.0.0.0:2380</c>.
    /// </summary>
    public string? ListenUrl { get; set; }

    /// <summary>
    /// Where this node serves other processes, for example <c>http://127.0.0.1:2379</c>: <c>synod status</c>,
    /// <c>synod check</c>, and every client of etcd. By default only this process uses the node. An address that
    /// other machines can reach serves only users, and needs <see cref="RootPassword"/> or certificates.
    /// </summary>
    public string? ClientUrl { get; set; }

    /// <summary>
    /// Whether <see cref="ClientUrl"/> also serves <c>synod rows</c> and <c>synod backup</c>. Without users, as on
    /// loopback, each client of that address can then read all data.
    /// </summary>
    public bool AllowDataAccess { get; set; }

    /// <summary>
    /// Whether <c>synod rows</c> and the console may change rows through this instance. The command also needs a user
    /// with the permission, and <see cref="AllowDataAccess"/>. The console needs <see cref="RowEditPolicy"/>.
    /// </summary>
    public bool AllowRowEdits { get; set; }

    /// <summary>
    /// With <see cref="AllowRowEdits"/>: the name of the application's authorization policy whose users may change
    /// rows in the console. Without it, the console only shows them.
    /// </summary>
    public string? RowEditPolicy { get; set; }

    /// <summary>
    /// A directory of <c>synod certs</c> with <c>ca.crt</c>, <c>ca.crl</c>, <c>NAME.crt</c> and <c>NAME.key</c>. Links
    /// to members, and a client URL with <c>https:</c>, then use mutual TLS. Changed files are loaded at once.
    /// </summary>
    public string? CertificatesDirectory { get; set; }

    /// <summary>
    /// Whether <see cref="ClientUrl"/> serves only users also on loopback, for example behind a proxy.
    /// </summary>
    public bool RequireAuth { get; set; }

    /// <summary>
    /// The first password of the user root. With it, the node serves only users, and turns authentication on.
    /// </summary>
    public string? RootPassword { get; set; }

    /// <summary>
    /// Whether the network is trusted. Other machines may then use <see cref="ClientUrl"/> without a user, and the
    /// port for members without <see cref="Secret"/> or certificates.
    /// </summary>
    public bool Insecure { get; set; }

    /// <summary>How long a request may wait, for example while a new leader is elected.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The time until the locks and elections of this process end after it has died.</summary>
    public TimeSpan TimeToLive { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long <see cref="SynodNode.StartAsync"/> waits for a majority of the members; at the first start, for all of
    /// them.
    /// </summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The most bytes of keys and their history; 0 for a third of the disk. Keys and short values must also fit into
    /// three tenths of the memory.
    /// </summary>
    public long StoreBytesMax { get; set; }

    /// <summary>
    /// The most memory for the rows and indexes of each <see cref="ContractState"/>; 0 for its share of the memory.
    /// The lowest limit among the members counts.
    /// </summary>
    public long StateBytesMax { get; set; }

    /// <summary>
    /// How long a typed state remembers each request id at least: from ten minutes, the default, to a year. The longest
    /// time among the members counts.
    /// </summary>
    public TimeSpan RequestIdRetention { get; set; } = IdRules.RetentionMin;

    /// <summary>
    /// The most memory for the request ids of each typed state, at 40 bytes an id. With 0, it is a quarter of the
    /// state's share of the memory, up to 256 MiB. The lowest limit among the members counts.
    /// </summary>
    public long RequestIdBytesMax { get; set; }

    /// <summary>
    /// Whether this node refuses the writes of keys and objects that would delay other clients for more than about
    /// 100 ms, such as the deletion of a million keys. Set it on all members.
    /// </summary>
    public bool RefuseLongWrites { get; set; }

    /// <summary>
    /// From 0 to 255; the default is 0. Of the members that work, one with the highest number leads all stores.
    /// </summary>
    public int LeaderPriority { get; set; }

    /// <summary>The folder for scheduled backups. Members and clusters can share it.</summary>
    public string? BackupDirectory { get; set; }

    /// <summary>With <see cref="BackupDirectory"/>: when a backup is due, as a cron expression in UTC.</summary>
    public string BackupSchedule { get; set; } = Node.Backup.BackupPlan.ScheduleDefault;

    /// <summary>With <see cref="BackupDirectory"/>: how many backups of this cluster stay.</summary>
    public int BackupKeep { get; set; } = Node.Backup.BackupPlan.KeepDefault;

    /// <summary>
    /// A backup that the start restores if the data directory is empty and <see cref="Join"/> is off. With
    /// <see cref="Discover"/> it is <c>NAME=FILE</c>: the instance with that name restores it, and the others join.
    /// </summary>
    public string? RestoreFrom { get; set; }

    /// <summary>
    /// With <see cref="RestoreFrom"/>: the <c>skippedRevisions</c> of <see cref="SynodNode.RestoreAsync"/>.
    /// </summary>
    public long? RestoreSkippedRevisions { get; set; }

    /// <summary>Whether an application runs the node outside the environment Development.</summary>
    internal bool IsDeployed { get; set; }

    /// <summary>The clock for the expiry of rows.</summary>
    internal TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>The time of scheduled jobs; null for that of the members.</summary>
    internal SynodTestClock? ScheduleClock { get; set; }

    /// <summary>The state machines of the application, in the order of their registration.</summary>
    internal List<GroupOptions> StateMachines { get; } = [];

    internal Dictionary<string, Type> StateMachineTypes { get; } = new(StringComparer.Ordinal);

    /// <summary>What other packages of Synod have added to this node, by the names of their groups.</summary>
    internal Dictionary<string, object> Additions { get; } = new(StringComparer.Ordinal);

    /// <summary>Shows the stores of those packages in the console.</summary>
    internal HashSet<IStoreView> StoreViews { get; } = [];

    /// <summary>Connects this node with others in this process; null for connections over the network.</summary>
    internal MemoryNetwork? Network { get; set; }

    /// <summary>Keeps the data in memory; null for the real file system.</summary>
    internal MemoryMedium? Files { get; set; }

    /// <summary>The time between heartbeats; null for the default.</summary>
    internal TimeSpan? HeartbeatInterval { get; set; }

    /// <summary>The application's own source of addresses, or null.</summary>
    internal Func<CancellationToken, Task<IEnumerable<EndPoint>>>? Source { get; set; }

    /// <summary>Null without registers, so that trimming removes the code of their calls.</summary>
    internal Func<SynodNode, NodeRegisters>? CreateRegisters { get; private set; }

    internal bool Discovers => Source is not null || !string.IsNullOrWhiteSpace(Discover);

    /// <summary>Like <see cref="Discover"/>, with a source of your own, such as the API of a platform.</summary>
    /// <param name="find">
    /// Returns the addresses of all instances, also of those that are not ready yet. It is called about once a second
    /// while a member is missing. An exception is logged.
    /// </param>
    public SynodNodeOptions DiscoverWith(Func<CancellationToken, Task<IEnumerable<EndPoint>>> find)
    {
        ArgumentNullException.ThrowIfNull(find);
        Source = find;
        return this;
    }

    /// <summary>
    /// Adds <see cref="SynodNode.Registers"/>: values and locks without a leader. In a running cluster, they begin when
    /// all voters have this call. Keep it from then on.
    /// </summary>
    public SynodNodeOptions AddRegisters()
    {
        CreateRegisters = static node => new NodeRegisters(node);
        return this;
    }

    /// <summary>
    /// Adds a state machine that all members replicate. Register the same ones in the same order on every member, and
    /// new ones at the end.
    /// </summary>
    /// <typeparam name="T">The state machine.</typeparam>
    /// <param name="name">Its name: letters, digits, <c>-</c> and <c>_</c>.</param>
    public SynodNodeOptions AddStateMachine<T>(string name)
        where T : class, IStateMachine, new() => AddStateMachine(name, static _ => new T());

    /// <summary>Adds a state machine that keeps files of its own.</summary>
    /// <typeparam name="T">The state machine.</typeparam>
    /// <param name="name">Its name: letters, digits, <c>-</c> and <c>_</c>.</param>
    /// <param name="create">Creates it. The argument is a directory that nothing else uses.</param>
    public SynodNodeOptions AddStateMachine<T>(string name, Func<string, T> create)
        where T : class, IStateMachine
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(create);
        StateMachineTypes[name] = typeof(T);
        StateMachines.Add(new GroupOptions { Number = (uint)StateMachines.Count + 1, Name = name, Create = create });
        return this;
    }

    /// <summary>
    /// Takes the place of the call that has added a <see cref="ContractState"/>. The node keeps its copy while a
    /// member still adds the state machine. When all members have this call, they <b>delete its data</b>. The call can
    /// be dropped after that, unless other state machines follow it.
    /// </summary>
    /// <param name="name">Its name.</param>
    public SynodNodeOptions RemoveStateMachine(string name) => RemoveStateMachine(name, static _ => new UntypedState());

    /// <summary>Like the other one, for a state machine with its own bytes. Its copy needs its code.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="create">Creates it, as when it was added.</param>
    public SynodNodeOptions RemoveStateMachine(string name, Func<string, IStateMachine> create)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(create);
        var number = (uint)StateMachines.Count + 1;
        StateMachines.Add(new GroupOptions { Number = number, Name = name, Create = create, IsRemoved = true });
        return this;
    }
}
