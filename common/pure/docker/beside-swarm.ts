/** The engine label by which a node tells its id in the Docker swarm that its engine is part of. */
export const swarmNodeLabel = 'shoal.swarm.node-id';
