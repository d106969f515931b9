/** Adapts each platform's API to the autoscale nodes. Loaded on first use. */

import { xmlAt, xmlTextAt } from "#clients/cloud/aws.ts";
import type { RequestContext } from "#clients/cloud/request.ts";
import type { DaemonConfig } from "#config/daemon-config.ts";
import type { ScaledResource } from "#engine/io-ports.ts";
import { awsOf, kubernetesOf, swarmOf } from "./cloud-access.ts";

/** The operations that the API of each platform offers. */
export interface Scalable {
  size(resource: ScaledResource, asking: RequestContext): Promise<number>;
  resize(resource: ScaledResource, copies: number, asking: RequestContext): Promise<void>;
}

export async function workloadsOf(element: DaemonConfig["kubernetes"][number]): Promise<Scalable> {
  const api = await kubernetesOf(element);
  return {
    size: (workload, asking) => api.replicas(workload, asking),
    resize: (workload, copies, asking) => api.setReplicas(workload, copies, asking),
  };
}

export async function servicesOf(element: DaemonConfig["swarm"][number]): Promise<Scalable> {
  const api = await swarmOf(element);
  return {
    size: ({ name }, asking) => api.replicas(name, asking),
    resize: ({ name }, copies, asking) => api.setReplicas(name, copies, asking),
  };
}

export async function groupsOf(element: DaemonConfig["ec2"][number]): Promise<Scalable> {
  const api = awsOf(element);
  return {
    async size({ name }, asking) {
      const named = { "AutoScalingGroupNames.member.1": name };
      const parameters = { Action: "DescribeAutoScalingGroups", ...named };
      const answer = await api.call("autoscaling", parameters, asking);
      const [group] = xmlAt(
        answer,
        "DescribeAutoScalingGroupsResult",
        "AutoScalingGroups",
        "member",
      );
      const size = group === undefined ? "" : xmlTextAt(group, "DesiredCapacity");
      if (size === "") throw new Error(`there is no Auto Scaling group ${JSON.stringify(name)}`);
      return Number(size);
    },
    async resize({ name }, copies, asking) {
      const parameters = {
        Action: "SetDesiredCapacity",
        AutoScalingGroupName: name,
        DesiredCapacity: String(copies),
        // The autoscale node applies its own cooldowns.
        HonorCooldown: "false",
      };
      await api.call("autoscaling", parameters, asking);
    },
  };
}
