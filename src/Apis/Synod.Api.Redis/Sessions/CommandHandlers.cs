using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Scripts;
using Synod.Api.Redis.Transactions;

namespace Synod.Api.Redis.Sessions;

/// <summary>The objects of one API that execute commands. The rows of the table reach them through a session.</summary>
internal sealed record CommandHandlers(
    ConnectionCommands Connection, ChannelCommands Channels, SentinelCommands Sentinel, ClusterCommands Cluster,
    ClientCommands Clients, ServerInfo Info, ScanCommands Scans, ExportCommand Export,
    TransactionCommands Transactions, ScriptCommands Scripts);
