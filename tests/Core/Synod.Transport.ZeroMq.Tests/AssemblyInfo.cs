// The transport needs libzmq.
[assembly: AssemblyTrait("Category", "System")]
