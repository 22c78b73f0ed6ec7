using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Synod.Engine;
using Synod.Hosting;
using Synod.KeyValue;
using Synod.Storage.Journals;
using Synod.Transport;
using Synod.Transport.ZeroMq;

namespace Synod.Server.Running;

/// <summary>
/// The runtime opens an assembly when its code is first used. Without a free file descriptor that fails, and the fault
/// ends the node. So the server loads the libraries of the node's layers at its start.
/// </summary>
internal static class NodeAssemblies
{
    private static readonly Type[] Layers =
    [
        typeof(NodeHost), typeof(StateMachineNode), typeof(KeyValueNode), typeof(Journal), typeof(TcpPeers),
        typeof(ZeroMqPeers),
    ];

    /// <summary>Loads the assemblies that the layers use directly.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only the native executable is trimmed.")]
    public static void Load()
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            return; // The native executable contains all its code.
        }
        foreach (var layer in Layers)
        {
            Array.ForEach(layer.Assembly.GetReferencedAssemblies(), static name => Assembly.Load(name));
        }
    }
}
