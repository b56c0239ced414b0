/** @task */
export const ping = () => "pong";
